using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>The most severe problem of a certificate chain.</summary>
public enum ChainError
{
    None,

    /// <summary>None of the trusted authorities has signed it.</summary>
    Untrusted,
    Expired,

    /// <summary>It is not good for clients, or not for servers.</summary>
    WrongUsage,
    Other,
}

/// <param name="Reason">In words; empty for a good one.</param>
/// <param name="Path">From the certificate to the trusted one, both included; empty where there is no way.</param>
public sealed record ChainResult(ChainError Error, string Reason, IReadOnlyList<X509Certificate2> Path)
{
    public bool IsTrusted => Error == ChainError.None;
}
