using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Store.Backup.Format;

/// <summary>A key that encrypts the parts of a backup.</summary>
/// <param name="Wrapped">
/// The wrapped form that is stored in manifests, or <c>null</c> for the key that is derived from the key file.
/// </param>
sealed record DataKey(byte[] Bytes, WrappedKey? Wrapped = null);

/// <summary>
/// Provides the keys that encrypt backup parts. Without an RSA key, a single key is derived from the key file. With an
/// RSA public key, a random data key is generated every hour. The data key is encrypted with the public key and stored
/// in the manifests. The agent caches each data key for one hour after its last use. The agent can therefore verify and
/// merge recent backups, but an attacker who compromises the agent cannot read older backups.
/// </summary>
sealed class DataKeys(byte[] defaultKey, RsaKey? rsaKey, TimeProvider time)
{
    const int KeyBytes = 32;
    const int IdBytes = 8;

    static readonly TimeSpan RotationInterval = TimeSpan.FromHours(1);
    static readonly TimeSpan CacheLifetime = TimeSpan.FromHours(1);

    /// <summary>
    /// The maximum age that a cached key may have when an operation starts. The limit leaves time for a merge or a
    /// restore verification to finish before the key is evicted. With a two-second backup interval, two levels of
    /// merging (32 backups each) complete within 34 minutes.
    /// </summary>
    static readonly TimeSpan MaxAgeAtStart = TimeSpan.FromMinutes(50);

    readonly DataKey defaultKey = new(defaultKey);
    readonly ConcurrentDictionary<string, (DataKey Key, long At)> cache = new(StringComparer.Ordinal);
    readonly Lock gate = new();
    (DataKey Key, long At)? current;

    /// <summary>
    /// Whether the key file contains the private key, which decrypts backups that were encrypted with the public key.
    /// </summary>
    public bool HasPrivateKey => rsaKey is { IsPrivate: true };

    /// <summary>
    /// The ID of the public key if decryption requires a separate private key, or <c>null</c> if the key file is
    /// sufficient.
    /// </summary>
    public string? Recipient => rsaKey is { IsPrivate: false } ? rsaKey.Id : null;

    public DataKey ForWriting()
    {
        if (rsaKey is null)
            return defaultKey;
        lock (gate)
        {
            if (current is not { } used || time.GetElapsedTime(used.At) >= RotationInterval)
                current = used = (Generate(rsaKey), time.GetTimestamp());
            return used.Key;
        }
    }

    /// <summary>Caches a key that was just used to write a backup.</summary>
    public void Cache(DataKey key)
    {
        if (key.Wrapped is { Id: var id })
            cache[id] = (key, time.GetTimestamp());
    }

    /// <summary>Evicts expired keys. Must be called periodically, even when no backups are being written.</summary>
    public void EvictExpired()
    {
        lock (gate)
            if (current is { } used && time.GetElapsedTime(used.At) >= RotationInterval)
                current = null;
        foreach (var (id, (_, at)) in cache)
            if (time.GetElapsedTime(at) >= CacheLifetime)
                cache.TryRemove(id, out _);
    }

    /// <summary>
    /// Returns whether the content can be decrypted with a key that stays available long enough to finish reading.
    /// </summary>
    public bool CanDecrypt(Manifest manifest, BackupContent content) =>
        Find(manifest, content) is { } key
        && (
            HasPrivateKey
            || key.Wrapped is null
            || (cache.TryGetValue(key.Wrapped.Id, out var known) && time.GetElapsedTime(known.At) < MaxAgeAtStart)
        );

    /// <summary>Returns the key that decrypts the content.</summary>
    /// <exception cref="BackupException">The content requires a different key file.</exception>
    public DataKey GetKey(Manifest manifest, BackupContent content) =>
        Find(manifest, content)
        ?? throw new BackupException(
            BackupFailure.Misconfigured,
            $"backup {manifest.Id} is encrypted with public key {manifest.DataKey(content)!.Recipient}, but"
                + $" --encryption-key-file contains"
                + $" {(HasPrivateKey ? $"the private key for {rsaKey!.Id}" : "no private key")}; specify the file with"
                + $" the matching private key"
        );

    DataKey? Find(Manifest manifest, BackupContent content)
    {
        if (manifest.DataKey(content) is not { } wrapped)
            return defaultKey;
        if (cache.TryGetValue(wrapped.Id, out var known))
            return known.Key;
        if (!HasPrivateKey || wrapped.Recipient != rsaKey!.Id || rsaKey.Decrypt(wrapped.Bytes) is not { } bytes)
            return null;
        var key = new DataKey(bytes, wrapped);
        cache[wrapped.Id] = (key, time.GetTimestamp());
        return key;
    }

    static DataKey Generate(RsaKey recipient)
    {
        var key = RandomNumberGenerator.GetBytes(KeyBytes);
        var id = RandomNumberGenerator.GetHexString(2 * IdBytes, lowercase: true);
        return new(key, new(id, recipient.Id, recipient.Encrypt(key)));
    }
}
