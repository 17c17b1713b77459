using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Store.Agent.Format;

/// <param name="Wrapped">As it stands in manifests; null for the one key that follows from the key file.</param>
sealed record DataKey(byte[] Bytes, WrappedKey? Wrapped = null);

/// <summary>
/// What parts are encrypted with. Without an RSA key that is one key, which follows from the key file. With a public
/// key it is a random one for each hour: manifests hold it, encrypted for whoever has the private key, and the agent
/// remembers it for an hour after the last backup that it wrote with it. So it can verify and merge what it has just
/// written, and somebody who takes it over cannot read what is older.
/// </summary>
sealed class DataKeys(byte[] own, RsaKey? pair, TimeProvider time)
{
    const int KeyBytes = 32;
    const int IdBytes = 8;

    static readonly TimeSpan Use = TimeSpan.FromHours(1);
    static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    /// <summary>
    /// Nothing is begun later that takes a remembered key: a merge or a drill has time to end. Deltas of two seconds
    /// are merged by 32, and again by 32 of these, in 34 minutes.
    /// </summary>
    static readonly TimeSpan Usable = TimeSpan.FromMinutes(50);

    readonly DataKey own = new(own);
    readonly ConcurrentDictionary<string, (DataKey Key, long At)> remembered = new(StringComparer.Ordinal);
    readonly Lock gate = new();
    (DataKey Key, long At)? current;

    /// <summary>Whether it reads what was encrypted for a public key.</summary>
    public bool Decrypts => pair is { IsPrivate: true };

    /// <summary>The public key whose private half alone reads what is written; null where the key file does.</summary>
    public string? Recipient => pair is { IsPrivate: false } ? pair.Id : null;

    public DataKey ForWriting()
    {
        if (pair is null)
            return own;
        lock (gate)
        {
            if (current is not { } used || time.GetElapsedTime(used.At) >= Use)
                current = used = (Make(pair), time.GetTimestamp());
            return used.Key;
        }
    }

    /// <summary>A backup was written with it just now.</summary>
    public void Remember(DataKey key)
    {
        if (key.Wrapped is { Id: var id })
            remembered[id] = (key, time.GetTimestamp());
    }

    /// <summary>What is too old. To be called from time to time, also where nothing is written any more.</summary>
    public void Forget()
    {
        lock (gate)
            if (current is { } used && time.GetElapsedTime(used.At) >= Use)
                current = null;
        foreach (var (id, (_, at)) in remembered)
            if (time.GetElapsedTime(at) >= Memory)
                remembered.TryRemove(id, out _);
    }

    /// <summary>Whether there is time enough to read it, too.</summary>
    public bool Open(Manifest manifest, BackupContent content) =>
        Find(manifest, content) is { } key
        && (
            Decrypts
            || key.Wrapped is null
            || (remembered.TryGetValue(key.Wrapped.Id, out var known) && time.GetElapsedTime(known.At) < Usable)
        );

    /// <exception cref="BackupException">It takes another key file.</exception>
    public DataKey Of(Manifest manifest, BackupContent content) =>
        Find(manifest, content)
        ?? throw new BackupException(
            BackupFailure.Misconfigured,
            $"backup {manifest.Id} is encrypted for public key {manifest.DataKey(content)!.Recipient}, and"
                + $" --encryption-key-file holds {(Decrypts ? $"the private key of {pair!.Id}" : "no private key")};"
                + " give the file with its private key"
        );

    DataKey? Find(Manifest manifest, BackupContent content)
    {
        if (manifest.DataKey(content) is not { } wrapped)
            return own;
        if (remembered.TryGetValue(wrapped.Id, out var known))
            return known.Key;
        if (!Decrypts || wrapped.Recipient != pair!.Id || pair.Decrypt(wrapped.Bytes) is not { } bytes)
            return null;
        var key = new DataKey(bytes, wrapped);
        remembered[wrapped.Id] = (key, time.GetTimestamp());
        return key;
    }

    static DataKey Make(RsaKey recipient)
    {
        var key = RandomNumberGenerator.GetBytes(KeyBytes);
        var id = RandomNumberGenerator.GetHexString(2 * IdBytes, lowercase: true);
        return new(key, new(id, recipient.Id, recipient.Encrypt(key)));
    }
}
