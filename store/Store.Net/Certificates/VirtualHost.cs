namespace Store.Net.Certificates;

/// <summary>
/// A TLS identity that a listener uses instead of its own for certain server names (SNI). It is a feature of every
/// connection that requested one of these names.
/// </summary>
/// <param name="Id">
/// Identifies the owner. The <see cref="ClientCertificateName"/> of such a connection was verified only against the
/// owner's CAs, so it must not be trusted for anything that belongs to another owner.
/// </param>
/// <param name="Material">
/// The certificates, or <c>null</c> if they are invalid, in which case the handshake fails. If there are no trusted
/// CAs, no client certificate is requested.
/// </param>
public sealed record VirtualHost(uint Id, TlsMaterial? Material);
