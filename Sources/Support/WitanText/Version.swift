/// The version of Witan, as the command and the HTTP service report it.
package let witanVersion = "0.1.0"
