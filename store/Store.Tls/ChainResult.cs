using System.Security.Cryptography.X509Certificates;

namespace Store.Tls;

/// <summary>The kind of error in a certificate chain.</summary>
public enum ChainError
{
    None,

    /// <summary>The certificate is not signed by a trusted CA.</summary>
    Untrusted,
    Expired,

    /// <summary>The extended key usage does not allow the required client or server authentication.</summary>
    WrongUsage,
    Other,
}

/// <summary>The result of validating a certificate chain.</summary>
/// <param name="Reason">A description of the error, or an empty string if the chain is valid.</param>
/// <param name="Path">
/// The chain from the leaf to the trusted certificate, inclusive. It is empty if no such chain exists.
/// </param>
public sealed record ChainResult(ChainError Error, string Reason, IReadOnlyList<X509Certificate2> Path)
{
    public bool IsTrusted => Error == ChainError.None;
}
