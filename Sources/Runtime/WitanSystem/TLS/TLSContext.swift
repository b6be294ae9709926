import CWitanTLS
import Witan
import WitanText

/// The certificate and the settings of all connections of a node or client.
package final class TLSContext: @unchecked Sendable {
  // Unchecked: OpenSSL allows several threads to use a context that no longer changes.
  let pointer: OpaquePointer
  package let chain: Digest

  /// `SSL_OP_NO_TX_CERTIFICATE_COMPRESSION` and `SSL_OP_NO_RX_CERTIFICATE_COMPRESSION` of OpenSSL
  /// 3.2. They are numbers here, because a program built with older headers may run with that library.
  private static let noCertificateCompression: UInt64 = 1 << 32 | 1 << 33

  /// Clients need no secret key. A member proves its identity with the key that signs its votes:
  /// what TLS signs starts with 64 spaces, and so can't pass for a vote.
  package init(chain: Digest, secret: Ed25519.SecretKey?) throws(WitanError) {
    // Otherwise OpenSSL frees its tables when the process exits, while other threads still use
    // them.
    OPENSSL_init_ssl(UInt64(OPENSSL_INIT_NO_ATEXIT), nil)
    guard let pointer = SSL_CTX_new(TLS_method()) else { throw Self.failure("a TLS context") }
    self.pointer = pointer
    self.chain = chain
    SSL_CTX_ctrl(pointer, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_3_VERSION), nil)
    // With larger groups, a stranger could make each handshake many times as expensive.
    var groups = [NID_X25519, NID_X9_62_prime256v1]
    guard SSL_CTX_ctrl(pointer, SSL_CTRL_SET_GROUPS, groups.count, &groups) == 1 else {
      throw Self.failure("a key exchange")
    }
    // `Channel.screen` can't see inside a compressed certificate, and refuses it.
    SSL_CTX_set_options(pointer, Self.noCertificateCompression)
    // Idle connections take 34 KB less.
    SSL_CTX_ctrl(pointer, SSL_CTRL_MODE, Int(SSL_MODE_RELEASE_BUFFERS), nil)
    SSL_CTX_set_num_tickets(pointer, 0)
    SSL_CTX_set_msg_callback(pointer) { isSent, _, type, bytes, count, session, _ in
      guard isSent == 0 else { return }
      Channel.count(type, in: session)
      guard type == SSL3_RT_HANDSHAKE else { return }
      Channel.screen(.init(start: UnsafeMutableRawPointer(mutating: bytes), count: count))
    }
    SSL_CTX_set_cert_verify_callback(
      pointer, { store, _ in Channel.verifyCertificate(in: store) }, nil)
    SSL_CTX_set_alpn_select_cb(
      pointer,
      { session, choice, length, offered, count, _ in
        guard let choice, let length else { return SSL_TLSEXT_ERR_ALERT_FATAL }
        return Channel.choose(session, among: offered, count, &choice.pointee, &length.pointee)
      }, nil)
    if let secret { try use(secret) }
  }

  deinit { SSL_CTX_free(pointer) }

  private func use(_ secret: Ed25519.SecretKey) throws(WitanError) {
    let key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, secret.seed, 32)
    let certificate = X509_new()
    defer {
      EVP_PKEY_free(key)
      X509_free(certificate)
    }
    // Only the key counts. The certificate never expires, because members change by epochs.
    let name = X509_get_subject_name(certificate)
    guard X509_set_version(certificate, 2) == 1,
      ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1,
      ASN1_TIME_set_string(X509_getm_notBefore(certificate), "19700101000000Z") == 1,
      ASN1_TIME_set_string(X509_getm_notAfter(certificate), "99991231235959Z") == 1,
      X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, "witan", -1, -1, 0) == 1,
      X509_set_issuer_name(certificate, name) == 1, X509_set_pubkey(certificate, key) == 1,
      X509_sign(certificate, key, nil) > 0, SSL_CTX_use_certificate(pointer, certificate) == 1,
      SSL_CTX_use_PrivateKey(pointer, key) == 1
    else { throw Self.failure("a certificate") }
  }

  private static func failure(_ thing: String) -> WitanError {
    .environment(
      "OpenSSL can't create \(thing): \(lastError)", remedy: "check the installed libssl3")
  }

  /// The text of OpenSSL's last error on this thread.
  static var lastReason: Int32 { ERR_GET_REASON(ERR_peek_last_error()) }

  static var lastError: String {
    let code = ERR_peek_last_error()
    return ERR_reason_error_string(code).map { String(cString: $0) } ?? "unknown error"
  }
}
