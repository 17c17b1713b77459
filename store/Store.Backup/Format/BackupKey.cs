using System.Security.Cryptography;
using System.Text;

namespace Store.Backup.Format;

/// <summary>
/// The contents of an encryption key file: a 32-byte secret (raw, hexadecimal or base64) and optionally an RSA key in
/// PEM format. One key derived from the secret signs manifests. A second derived key encrypts the data, unless the file
/// has an RSA key (see <see cref="DataKeys"/>). No key is used for more than one purpose.
/// <code>
///   secret                   signs, encrypts and decrypts
///   secret and public key    signs and encrypts; used by agents
///   secret and private key   decrypts; used for restores
/// </code>
/// During a key rotation, the file contains several keys, separated by lines of three hyphens. The first key protects
/// new backups, and the others keep earlier backups readable.
/// </summary>
public sealed class BackupKey
{
    const int KeyBytes = 32;
    const int IdBytes = 8;

    /// <summary>
    /// The minimum number of distinct byte values in a secret. The probability that 32 random bytes contain fewer
    /// distinct values is 1 in 10^20.
    /// </summary>
    const int MinDistinctBytes = 12;

    /// <summary>Words that indicate a placeholder from a sample configuration rather than a real key.</summary>
    static readonly string[] PlaceholderWords = ["changeme", "replace", "openssl", "example", "placeholder"];

    readonly bool isGuessable;
    byte[] digest = [];

    /// <summary>Derives the keys from a parsed key file.</summary>
    /// <param name="file">The section of the key file that contains this key.</param>
    BackupKey(byte[] file, byte[] secret, RsaKey? rsaKey, TimeProvider time)
    {
        All = [this];
        isGuessable = secret.Distinct().Count() < MinDistinctBytes || IsPlaceholder(secret) || IsPlaceholder(file);
        Id = Convert.ToHexStringLower(Derive(secret, "storecluster backup key id").AsSpan(0, IdBytes));
        SigningKey = Derive(secret, "storecluster backup manifests");
        DataKeys = new(Derive(secret, "storecluster backup objects"), rsaKey, time);
    }

    /// <summary>The key ID, which is stored in manifests and reveals nothing about the key.</summary>
    public string Id { get; }

    /// <summary>This key, followed by the previous keys in its file.</summary>
    public IReadOnlyList<BackupKey> All { get; private set; }

    internal byte[] SigningKey { get; }

    internal DataKeys DataKeys { get; }

    /// <summary>Returns the key in the file that has the ID, or this key if none has it.</summary>
    internal BackupKey WithId(string? id) => All.FirstOrDefault(key => key.Id == id) ?? this;

    /// <summary>Returns the data keys for some content. Keys that differ only in their RSA key share an ID.</summary>
    internal DataKeys DataKeysOf(Manifest manifest, BackupContent content) =>
        (
            All.FirstOrDefault(key => key.Id == manifest.KeyId && key.DataKeys.CanDecrypt(manifest, content))
            ?? WithId(manifest.KeyId)
        ).DataKeys;

    /// <summary>
    /// Reads the key file for an agent. Files that contain the private key are rejected, and so are guessable keys,
    /// such as placeholders from sample configurations. A guessable key can still be used to restore the backups that
    /// were encrypted with it.
    /// </summary>
    public static BackupKey ReadForWriting(string path) =>
        Read(path) switch
        {
            { isGuessable: true } => throw InvalidKey(
                path,
                "the encryption key is easy to guess; generate one with: openssl rand -hex 32"
            ),
            var key when key.All.Any(each => each.DataKeys.HasPrivateKey) => throw InvalidKey(
                path,
                "the file contains the private key, which is needed only for restores; configure agents with the public"
                    + " key instead. To extract it, run: openssl pkey -in FILE -pubout"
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
            throw InvalidKey(path, "cannot read the encryption key: the file does not exist");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException(BackupFailure.Misconfigured, $"cannot read the encryption key: {e.Message}", e);
        }
    }

    /// <summary>
    /// Returns whether the contents of the key file have changed. A missing or unreadable file counts as unchanged.
    /// </summary>
    internal bool HasFileChanged(string path)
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

    /// <summary>Parses the contents of a key file. Returns <c>null</c> if they are not a valid key.</summary>
    internal static BackupKey? TryParse(byte[] file, TimeProvider? time = null) =>
        Parse(file, time ?? TimeProvider.System, out _);

    /// <summary>Parses the contents of a key file. Returns <c>null</c> if they are not a valid key.</summary>
    /// <param name="problem">The error message if the key is invalid.</param>
    static BackupKey? Parse(byte[] file, TimeProvider time, out string problem)
    {
        problem = "";
        var sections = Encoding.Latin1.GetString(file).Split(["\n---\n", "\n---\r\n"], StringSplitOptions.None);
        List<BackupKey> keys = [];
        foreach (var section in sections)
        {
            if (ParseSection(Encoding.Latin1.GetBytes(section), time, out problem) is not { } key)
            {
                problem = sections.Length > 1 ? $"key {keys.Count + 1}: {problem}" : problem;
                return null;
            }
            keys.Add(key);
        }
        keys[0].All = keys;
        keys[0].digest = SHA256.HashData(file);
        return keys[0];
    }

    static BackupKey? ParseSection(byte[] file, TimeProvider time, out string problem)
    {
        var text = Encoding.ASCII.GetString(file);
        if (!PemEncoding.TryFind(text, out var pem))
        {
            problem =
                "the encryption key must be 32 bytes, either raw or encoded as hexadecimal or base64; generate one"
                + " with: openssl rand -hex 32";
            return (file.Length == KeyBytes ? file : ParseSecret(text)) is { } bareKey
                ? new(file, bareKey, null, time)
                : null;
        }
        if (RsaKey.Read(text[pem.Location], out problem) is not { } rsaKey)
            return null;
        problem =
            "in addition to the RSA key, the file must contain exactly one line with the secret that signs backups;"
            + " generate it with: openssl rand -hex 32";
        return ParseSecret(text[..pem.Location.Start] + text[pem.Location.End..]) is { } secret
            ? new(file, secret, rsaKey, time)
            : null;
    }

    static bool IsPlaceholder(byte[] text)
    {
        var letters = string.Concat(Encoding.ASCII.GetString(text).Where(char.IsAsciiLetter));
        return PlaceholderWords.Any(word => letters.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    static byte[]? ParseSecret(string file)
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
