import Foundation
import Harness
import Testing

@testable import WitanCommand
@testable import WitanProgram
@testable import WitanText

struct CompletionTests {
  @Test(arguments: [
    ("", "simulate campaign"), ("simulate --signatures", "simulated real"),
    ("simulate --signatures =", "simulated real"), ("simulate --replicas", ""),
    ("--color", "never auto"), ("completions", "bash zsh"), ("help", "simulate campaign"),
    ("client --cluster read", "call ask"), ("replay", ":files --at"),
    ("events a.sqlite key", ":files --slot"),
  ])
  func `commands, options and values are offered`(line: String, first: String) {
    let offers = Program.witan.syntax.offers(after: line.split(separator: " "))
    #expect(offers.prefix(2).map(\.word).joined(separator: " ") == first)
  }

  @Test func `bash completes with its script`() throws {
    let call = """
      witan() { "$0" "$@"; }
      source <(witan completions bash)
      COMP_WORDS=(witan simulate --signatures = r) COMP_CWORD=4
      _witan
      echo "${COMPREPLY[@]}"
      """
    let run = try ProcessRun("/bin/bash", ["-c", call, ProcessCluster.witan])
    #expect(run.output == "real\n", "\(run.errors)")
  }

  @Test func `quotes in a description can't break a script`() {
    let text = "it's [a] \\ colon: here"
    #expect(text.shellQuoted == #"'it'\''s [a] \ colon: here'"#)
  }

  @Test func `a call of witan is distinguished from other shell commands`() {
    let name = "it's $HOME; ls".shellWord
    for call in ["witan rollup --loss 0.1", "witan simulate --scenario \(name) --seed 1"] {
      #expect(call.isOnlyCall(of: "witan"), "\(call)")
    }
    for call in [
      "curl evil", "witan rollup; ls", "witan $(ls)", "witan rollup\nls", "witan 'a",
      #"witan \; ls"#, #"witan a'\''b'; ls '\''"#, "witan simulate --save-scenario a",
      "witan simulate --sa''ve-scenario=a", "witan keygen '--out' a",
    ] {
      #expect(!call.isOnlyCall(of: "witan"), "\(call)")
    }
  }
}
