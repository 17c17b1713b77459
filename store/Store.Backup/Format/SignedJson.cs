using System.Security.Cryptography;
using System.Text;

namespace Store.Backup.Format;

/// <summary>
/// Human-readable JSON followed by a line that protects its integrity. The line is a checksum or, if a key is
/// configured, a MAC that cannot be forged without the key.
/// <code>
///   { "featureLevel": 1, "id": "20261127T203400Z-1f2e3d4c", "kind": "full", ... }
///   sha256 9f86d081884c7d65...
/// </code>
/// </summary>
sealed record SignedJson(string Json, string Signature)
{
    const string Checksum = "sha256",
        Mac = "hmac-sha256";

    public bool HasMac => Signature.StartsWith(Mac, StringComparison.Ordinal);

    /// <summary>Appends the checksum or MAC to JSON text.</summary>
    /// <param name="json">The JSON text, without a trailing newline.</param>
    public static byte[] Write(string json, BackupKey? key) =>
        Encoding.UTF8.GetBytes($"{json}\n{ComputeSignature($"{json}\n", key)}\n");

    public static SignedJson Read(byte[] content)
    {
        var text = Encoding.UTF8.GetString(content);
        var end = text.TrimEnd('\n').LastIndexOf('\n') + 1;
        return new(text[..end], text[end..].TrimEnd('\n'));
    }

    /// <summary>Returns whether the content is unmodified and was written with the given key.</summary>
    public bool Verify(BackupKey? key) =>
        CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(Signature),
            Encoding.UTF8.GetBytes(ComputeSignature(Json, key))
        );

    static string ComputeSignature(string json, BackupKey? key)
    {
        var bytes = Encoding.UTF8.GetBytes(json);
        return key is null
            ? $"{Checksum} {Convert.ToHexStringLower(SHA256.HashData(bytes))}"
            : $"{Mac} {Convert.ToHexStringLower(HMACSHA256.HashData(key.SigningKey, bytes))}";
    }
}
