using System.Security.Cryptography;
using System.Text;

namespace Store.Agent.Format;

/// <summary>
/// What a key file holds: 32 bytes, as they are or in hexadecimal or base64, and perhaps an RSA key in PEM. One key
/// derived from the 32 bytes seals manifests. Another one encrypts all else, unless there is an RSA key:
/// <see cref="DataKeys"/>. No key does two things.
/// <code>
/// 32 bytes                      seals, encrypts and decrypts
/// 32 bytes and a public key     seals and encrypts: for agents
/// 32 bytes and a private key    decrypts: for who restores
/// </code>
/// </summary>
public sealed class BackupKey
{
    const int KeyBytes = 32;
    const int IdBytes = 8;

    /// <summary>32 random bytes have fewer different values once in 10^20 times.</summary>
    const int DistinctBytesMin = 12;

    /// <summary>Letters of texts that samples have where a key is to be put.</summary>
    static readonly string[] PlaceholderWords = ["changeme", "replace", "openssl", "example", "placeholder"];

    readonly bool isGuessable;
    readonly byte[] digest;

    /// <param name="file">All that the file holds.</param>
    BackupKey(byte[] file, byte[] secret, RsaKey? pair, TimeProvider time)
    {
        digest = SHA256.HashData(file);
        isGuessable = secret.Distinct().Count() < DistinctBytesMin || IsPlaceholder(secret) || IsPlaceholder(file);
        Id = Convert.ToHexStringLower(Derive(secret, "storecluster backup key id").AsSpan(0, IdBytes));
        Sealing = Derive(secret, "storecluster backup manifests");
        DataKeys = new(Derive(secret, "storecluster backup objects"), pair, time);
    }

    /// <summary>Stands in manifests, and tells nothing of the key.</summary>
    public string Id { get; }

    internal byte[] Sealing { get; }

    internal DataKeys DataKeys { get; }

    /// <summary>
    /// For agents: no key that anybody could guess, such as a sample's text, and none that decrypts what only the
    /// owner of a private key is to read. What was encrypted with a guessable key can still be read with it.
    /// </summary>
    public static BackupKey ReadForWriting(string path) =>
        Read(path) switch
        {
            { isGuessable: true } => throw InvalidKey(
                path,
                "anybody could guess this encryption key; make one with: openssl rand -hex 32"
            ),
            { DataKeys.Decrypts: true } => throw InvalidKey(
                path,
                "it has the private key, which is for restoring alone; give agents the public one, which"
                    + " openssl pkey -in FILE -pubout prints"
            ),
            var key => key,
        };

    public static BackupKey Read(string path)
    {
        try
        {
            return Parse(File.ReadAllBytes(path), TimeProvider.System, out var problem)
                ?? throw InvalidKey(path, problem);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw InvalidKey(path, "the encryption key cannot be read: there is no such file");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"the encryption key cannot be read: {e.Message}",
                e
            );
        }
    }

    /// <summary>Whether the file holds something else by now. One that is gone, or cannot be read, does not.</summary>
    internal bool WasReplacedIn(string path)
    {
        try
        {
            return !SHA256.HashData(File.ReadAllBytes(path)).AsSpan().SequenceEqual(digest);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Null when these bytes are no key.</summary>
    internal static BackupKey? Of(byte[] file, TimeProvider? time = null) =>
        Parse(file, time ?? TimeProvider.System, out _);

    /// <param name="problem">What is wrong with it and what to do, when it is none.</param>
    static BackupKey? Parse(byte[] file, TimeProvider time, out string problem)
    {
        var text = Encoding.ASCII.GetString(file);
        if (!PemEncoding.TryFind(text, out var pem))
        {
            problem =
                "an encryption key is 32 bytes, or these in hexadecimal or base64; make one with: openssl rand -hex 32";
            return (file.Length == KeyBytes ? file : SecretOf(text)) is { } alone ? new(file, alone, null, time) : null;
        }
        if (RsaKey.Read(text[pem.Location], out problem) is not { } pair)
            return null;
        problem =
            "beside the RSA key it must have one line that openssl rand -hex 32 prints, and nothing else:"
            + " backups are sealed with it";
        return SecretOf(text[..pem.Location.Start] + text[pem.Location.End..]) is { } secret
            ? new(file, secret, pair, time)
            : null;
    }

    static bool IsPlaceholder(byte[] text)
    {
        var letters = string.Concat(Encoding.ASCII.GetString(text).Where(char.IsAsciiLetter));
        return PlaceholderWords.Any(word => letters.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    static byte[]? SecretOf(string file)
    {
        var text = file.Trim();
        if (text.Length == 2 * KeyBytes && text.All(char.IsAsciiHexDigit))
            return Convert.FromHexString(text);
        var bytes = new byte[KeyBytes];
        return Convert.TryFromBase64String(text, bytes, out var count) && count == KeyBytes ? bytes : null;
    }

    static BackupException InvalidKey(string path, string problem) =>
        new(BackupFailure.Misconfigured, $"{path}: {problem}");

    static byte[] Derive(byte[] key, string purpose) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key, KeyBytes, info: Encoding.ASCII.GetBytes(purpose));
}
