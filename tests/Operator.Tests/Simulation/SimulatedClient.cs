namespace Operator.Tests;

/// <summary>
/// Describes the TLS configuration of a client. Like etcd's Go client, the client never reloads its CA file.
/// </summary>
/// <param name="Trusted">The trusted CA bundle, or <c>null</c> for a plaintext client.</param>
/// <param name="Certificate">The client certificate, or <c>null</c> if the client has none.</param>
sealed record SimulatedClient(string? Trusted, string? Certificate)
{
    public static readonly SimulatedClient Plaintext = new(Trusted: null, Certificate: null);
}
