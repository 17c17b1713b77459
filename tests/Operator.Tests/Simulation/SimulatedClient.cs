namespace Operator.Tests;

/// <summary>How a client is configured. Like etcd's Go client, it never reads its CA file again.</summary>
/// <param name="Trusted">Null for a plaintext client.</param>
/// <param name="Certificate">Null if it presents none.</param>
sealed record SimulatedClient(string? Trusted, string? Certificate)
{
    public static readonly SimulatedClient Plaintext = new(Trusted: null, Certificate: null);
}
