using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Store.Agent.Format;

public enum BackupKind
{
    /// <summary>The whole state of one moment, a snapshot in etcd's format.</summary>
    Full,

    /// <summary>In the same format, without the rows that another backup ends with.</summary>
    Delta,
}

/// <summary>A revision, and a time by which it was the newest: everything acknowledged before the time of taking is in
/// it.</summary>
public readonly record struct RecoveryPoint(long Revision, DateTimeOffset Time)
{
    /// <summary>See <see cref="State.TimedRevision.Epoch"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public uint Epoch { get; init; }

    /// <summary>See <see cref="State.TimedRevision.OffsetMs"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long OffsetMs { get; init; }
}

/// <param name="PlainBytes">Of the content in it.</param>
/// <param name="StoredBytes">Of the object.</param>
/// <param name="Sha256">Of the object, in hexadecimal.</param>
public sealed record Part(int PlainBytes, int StoredBytes, string Sha256);

/// <summary>A file in etcd's format, in some of a backup's parts.</summary>
/// <param name="Id">The backup that these parts were made for, which they are bound to: another one's, where deltas
/// were put together as they are.</param>
/// <param name="To">The revision of the state at its moment.</param>
/// <param name="DataKey">The id of the <see cref="WrappedKey"/> that its parts are encrypted with; null for the one
/// that follows from the key file, or for none.</param>
public sealed record BackupContent(string Id, long To, int FirstPart, int PartCount, string? DataKey = null);

/// <summary>A key that parts are encrypted with, itself encrypted for the owner of a private key.</summary>
/// <param name="Recipient">Which private key opens it: <see cref="RsaKey.Id"/>.</param>
/// <param name="Bytes">By RSA-OAEP with SHA-256.</param>
public sealed record WrappedKey(string Id, string Recipient, byte[] Bytes);

/// <summary>
/// What a backup is. It is written last, when everything that it names was read back and found right, and never
/// changed: a backup without one does not exist.
/// </summary>
public sealed record Manifest
{
    /// <summary>A reader rejects every other format, and names the version that wrote it.</summary>
    public const int CurrentFormat = 1;

    public required int Format { get; init; }

    /// <summary>When it was begun, and chance: "20261127T203400Z-1f2e3d4c".</summary>
    public required string Id { get; init; }

    public required BackupKind Kind { get; init; }

    /// <summary>In hexadecimal, as etcd prints them.</summary>
    public required string ClusterId { get; init; }

    /// <summary>Distinguishes clusters that have the same ID.</summary>
    public required string Incarnation { get; init; }

    public required string MemberId { get; init; }

    /// <summary>
    /// The id of the full backup that its history began with. A cluster that was put back to a snapshot goes on with
    /// another history, in which the same revisions hold something else; backups of two never make one state.
    /// </summary>
    public required string History { get; init; }

    /// <summary>Orders full backups, and so histories, without a clock: one more than the highest at the location when
    /// it was started. An incremental backup has that of the one before it.</summary>
    public long Sequence { get; init; }

    /// <summary>The rows begin after this revision; 0 for a full one.</summary>
    public required long From { get; init; }

    /// <summary>The revision of the state at its moment.</summary>
    public required long To { get; init; }

    /// <summary>After it every change is there, in a full one; -1 for none.</summary>
    public required long Compacted { get; init; }

    /// <summary>Orders moments of one revision: leases and users come and go without changing it.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>CRC-32C of what revision <see cref="To"/> changed. A delta is only taken from a state that has the same
    /// there.</summary>
    public required uint Mark { get; init; }

    /// <summary>As etcd's HashKV tells it at <see cref="To"/>; null when it was not asked for.</summary>
    public uint? KvHash { get; init; }

    /// <summary>In the order of revisions; the last is its own. More than one where deltas were merged.</summary>
    public required ImmutableArray<RecoveryPoint> Points { get; init; }

    /// <summary>How often it was merged: 0 as taken.</summary>
    public int Level { get; init; }

    /// <summary>Of the whole content, which ends with its own SHA-256.</summary>
    public required long PlainBytes { get; init; }

    /// <summary>Null when it is not encrypted.</summary>
    public string? KeyId { get; init; }

    /// <summary>
    /// Where it is encrypted for a public key: those that its contents name, or the one of its only content.
    /// </summary>
    public ImmutableArray<WrappedKey>? DataKeys { get; init; }

    public required ImmutableArray<Part> Parts { get; init; }

    /// <summary>Deltas that were put together as they are, oldest first; null for one content.</summary>
    public ImmutableArray<BackupContent>? Packed { get; init; }

    /// <summary>Of the program that wrote it.</summary>
    public required string Version { get; init; }

    public ImmutableArray<BackupContent> Contents => Packed ?? [new(Id, To, 0, Parts.Length, DataKeys?[0].Id)];

    public long PlainBytesOf(BackupContent content) =>
        Parts.Skip(content.FirstPart).Take(content.PartCount).Sum(part => (long)part.PlainBytes);

    public DateTimeOffset Time => Points[^1].Time;

    /// <summary>What the cluster's objects begin with.</summary>
    public string Folder => BackupName.FolderOf(ClusterId, Incarnation);

    public long StoredBytes => Parts.Sum(part => (long)part.StoredBytes);

    public bool IsFull => Kind == BackupKind.Full;

    /// <summary>
    /// Null for a content that is encrypted with the key that follows from the key file, or not at all.
    /// </summary>
    internal WrappedKey? DataKey(BackupContent content) =>
        content.DataKey is { } id ? DataKeys!.Value.First(key => key.Id == id) : null;
}
