using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Store.Backup.Format;

public enum BackupKind
{
    /// <summary>The complete state at one point in time.</summary>
    Full,

    /// <summary>The same without the rows that the preceding backup covers.</summary>
    Incremental,
}

/// <summary>Where a backup is stored. See <see cref="LogName"/>.</summary>
public enum Placement
{
    /// <summary>The manifest and each part are separate objects, which stay until the backup expires.</summary>
    Catalog,

    /// <summary>One object in the log has the manifest and the last part.</summary>
    Log,

    /// <summary>
    /// Like <see cref="Log"/>, but named after the preceding backup. Only one agent can create that name, and the
    /// others can read it without a listing.
    /// </summary>
    Slot,
}

/// <summary>
/// A revision and a time at which it was the latest revision. The revision includes every write that was acknowledged
/// before <see cref="CompleteTime"/>, and none that was made after the time.
/// </summary>
public readonly record struct RecoveryPoint(long Revision, DateTimeOffset Time)
{
    /// <summary>See <see cref="State.Time.TimedRevision.Era"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public uint Era { get; init; }

    /// <summary>See <see cref="State.Time.TimedRevision.OffsetMs"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long OffsetMs { get; init; }

    /// <summary>The replication lag at that time, or <c>null</c> if the cluster was not a standby.</summary>
    public long? LagMs { get; init; }

    /// <summary>The applied index, if the point is one of the <see cref="BackupStates"/> of a merged backup.</summary>
    public ulong? AppliedIndex { get; init; }

    internal Position Position => new(Revision, AppliedIndex ?? 0);

    /// <summary>The time before which the revision has all writes. For a standby, they are its source's.</summary>
    public DateTimeOffset CompleteTime => Time.AddMilliseconds(-LagMs ?? 0);
}

/// <summary>One stored object of a backup.</summary>
/// <param name="PlainBytes">The size of the content before compression and encryption.</param>
/// <param name="StoredBytes">The size of the stored object.</param>
/// <param name="Sha256">The SHA-256 hash of the stored object, in hexadecimal.</param>
public sealed record Part(int PlainBytes, int StoredBytes, string Sha256);

/// <summary>A snapshot that is stored in a contiguous range of a backup's parts.</summary>
/// <param name="Id">
/// The ID of the backup that the parts were created for. The parts are cryptographically bound to this ID, which
/// differs from the manifest's ID if incremental backups were concatenated.
/// </param>
/// <param name="To">The revision at which the snapshot was taken.</param>
/// <param name="DataKey">
/// The ID of the <see cref="WrappedKey"/> that encrypts the parts, or <c>null</c> if the parts are unencrypted or use
/// the key derived from the key file.
/// </param>
public sealed record BackupContent(string Id, long To, int FirstPart, int PartCount, string? DataKey = null)
{
    /// <summary>The applied index at which the snapshot was taken. See <see cref="BackupStates"/>.</summary>
    public ulong? AppliedIndex { get; init; }

    /// <summary>
    /// The stored size of the index, which ends the last part, or <c>null</c> for a file in etcd's format.
    /// </summary>
    public int? IndexBytes { get; init; }

    internal Position Position => new(To, AppliedIndex ?? 0);
}

/// <summary>Records that another history in the same directory has writes that a backup's own history lacks.</summary>
/// <param name="Shared">The end of the other history's last backup that both have in common.</param>
/// <param name="IsClone">
/// Whether both histories may be in use. Otherwise, the cluster has discarded those writes.
/// </param>
public sealed record Fork(string History, Position Shared, bool IsClone);

/// <summary>The restores from which an incarnation descends.</summary>
/// <param name="Incarnations">The former incarnations, newest first.</param>
/// <param name="Restore">The restore from the first of them, or <c>null</c> if the member does not know it.</param>
public sealed record Ancestry(ImmutableArray<string> Incarnations, RestorePoint? Restore);

/// <summary>See <see cref="Protocol.Backup.RestoreOrigin"/>.</summary>
public sealed record RestorePoint(long SharedRevision, long FirstRevision, DateTimeOffset Time);

/// <summary>A data key that is encrypted with an RSA public key.</summary>
/// <param name="Recipient">The <see cref="RsaKey.Id"/> of the private key that decrypts the data key.</param>
/// <param name="Bytes">The data key, encrypted with RSA-OAEP and SHA-256.</param>
public sealed record WrappedKey(string Id, string Recipient, byte[] Bytes);

/// <summary>
/// Describes a backup. The manifest is written last, and is never modified. A backup does not exist until it has one.
/// </summary>
public sealed record Manifest
{
    /// <summary>The cluster's feature level, which selects the format of the manifest and its content.</summary>
    public required uint FeatureLevel { get; init; }

    /// <summary>
    /// The backup ID, which consists of the start time and a random suffix, such as "20261127T203400Z-1f2e3d4c".
    /// </summary>
    public required string Id { get; init; }

    public required BackupKind Kind { get; init; }

    /// <summary>The cluster ID in hexadecimal, as etcd prints it.</summary>
    public required string ClusterId { get; init; }

    /// <summary>The value that distinguishes clusters with the same ID.</summary>
    public required string Incarnation { get; init; }

    /// <summary>The agent's --cluster-name, if any. Unlike the IDs, it does not change in a restore.</summary>
    public string? ClusterName { get; init; }

    /// <summary>Set in the full backups of a restored cluster, except by version 0.1.0.</summary>
    public Ancestry? Ancestry { get; init; }

    public required string MemberId { get; init; }

    /// <summary>
    /// The ID of the full backup that started this backup's history. A cluster that is restored from a snapshot starts
    /// a new history, in which the same revisions have different content. Backups from different histories are never
    /// combined.
    /// </summary>
    public required string History { get; init; }

    /// <summary>
    /// A counter that orders full backups, and therefore histories, without relying on a clock. A full backup gets the
    /// highest value of the restorable histories when the backup starts, plus one, so concurrent full backups have the
    /// same value. An incremental backup has the highest value of its history.
    /// </summary>
    public long Sequence { get; init; }

    /// <summary>The other histories from which this one differs, or <c>null</c> if there are none.</summary>
    public ImmutableArray<Fork>? Forks { get; init; }

    /// <summary>
    /// The ID of the cluster's last recovery with --force-new-cluster, which is 0 if it has had none. The value is
    /// <c>null</c> if the member or the agent did not report it.
    /// </summary>
    public string? Recovery { get; init; }

    /// <summary>For a full backup, the revision up to which earlier backups existed, if that is known.</summary>
    public long? Previous { get; init; }

    /// <summary>The exclusive lower bound of the backup's revision range, or 0 for a full backup.</summary>
    public required long From { get; init; }

    /// <summary>The applied index of the preceding backup. It is set from feature level 2 on.</summary>
    public ulong? FromIndex { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public Placement Placement { get; init; }

    /// <summary>For a backup in the log, the offset of the last part in the object. It is not stored.</summary>
    [JsonIgnore]
    public int InlineOffset { get; init; }

    /// <summary>Whether <see cref="Points"/> has only the boundaries. See <see cref="Abridge"/>.</summary>
    [JsonIgnore]
    public bool IsAbridged { get; init; }

    /// <summary>The revision at which the backup was taken.</summary>
    public required long To { get; init; }

    /// <summary>
    /// The member's highest compaction point, or -1 if no compaction has occurred. A full backup contains every change
    /// after this revision. An incremental backup contains every change in its range, regardless of this revision.
    /// </summary>
    public required long Compacted { get; init; }

    /// <summary>
    /// The member's applied index. It determines the order of backups that have the same revision. Such backups exist
    /// because leases and users can change without a new revision.
    /// </summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>
    /// The checksum of the epoch and the changes of the last revision (<see cref="To"/>). The next incremental backup
    /// is taken only if the member has the same checksum for that revision.
    /// </summary>
    public required uint RevisionChecksum { get; init; }

    /// <summary>
    /// The result of etcd's HashKV at the backup's last revision (<see cref="To"/>), or <c>null</c> if the hash was not
    /// requested.
    /// </summary>
    public uint? KvHash { get; init; }

    /// <summary>
    /// The recovery points in revision order. The last point is the backup's own revision. Only merged backups, and
    /// backups that follow their predecessor by more than a few seconds, have more than one recovery point.
    /// </summary>
    [JsonConverter(typeof(CompactPointsConverter))]
    public required ImmutableArray<RecoveryPoint> Points { get; init; }

    /// <summary>The number of times that the backup's data has been merged, or 0 for an original backup.</summary>
    public int Level { get; init; }

    /// <summary>The size in bytes of the entire content, before compression.</summary>
    public required long PlainBytes { get; init; }

    /// <summary>The ID of the encryption key, or <c>null</c> if the backup is not encrypted.</summary>
    public string? KeyId { get; init; }

    /// <summary>
    /// The wrapped data keys of the backup's snapshot files. They are present only if public-key encryption is used.
    /// </summary>
    public ImmutableArray<WrappedKey>? DataKeys { get; init; }

    public required ImmutableArray<Part> Parts { get; init; }

    /// <summary>
    /// The snapshot files of concatenated incremental backups, oldest first, or <c>null</c> if the backup has a single
    /// file.
    /// </summary>
    public ImmutableArray<BackupContent>? Packed { get; init; }

    /// <summary>See <see cref="BackupContent.IndexBytes"/>. It is not set if <see cref="Packed"/> is.</summary>
    public int? IndexBytes { get; init; }

    /// <summary>The version of the program that wrote the backup.</summary>
    public required string Version { get; init; }

    public ImmutableArray<BackupContent> Contents =>
        Packed ?? [new(Id, To, 0, Parts.Length, DataKeys?[0].Id) { IndexBytes = IndexBytes }];

    public long PlainBytesOf(BackupContent content) =>
        Parts.Skip(content.FirstPart).Take(content.PartCount).Sum(part => (long)part.PlainBytes);

    public DateTimeOffset Time => Points[^1].Time;

    internal Position Position => new(To, AppliedIndex);

    internal Position Start => new(From, FromIndex ?? 0);

    internal bool IsInLog => Placement != Placement.Catalog;

    /// <summary>Whether the content consists of blocks of rows instead of files in etcd's format.</summary>
    internal bool IsStreamed => FeatureLevel >= Protocol.FeatureLevels.StreamedBackups;

    /// <summary>The directory that contains the cluster's objects.</summary>
    public string DirectoryPath => BackupName.DirectoryOf(ClusterId, Incarnation);

    public long StoredBytes => Parts.Sum(part => (long)part.StoredBytes);

    public bool IsFull => Kind == BackupKind.Full;

    /// <summary>Returns whether a part is stored in the manifest's object.</summary>
    internal bool IsInline(int part) => IsInLog && part == Parts.Length - 1;

    /// <summary>
    /// Returns the first and the last recovery point, and those next to a clock irregularity. The others cannot make a
    /// timestamp ambiguous.
    /// </summary>
    internal IEnumerable<RecoveryPoint> BoundaryPoints() =>
        Points.Where(
            (point, i) =>
                i == 0 || i == Points.Length - 1 || !IsRegular(Points[i - 1], point) || !IsRegular(point, Points[i + 1])
        );

    /// <summary>
    /// Drops all but the <see cref="BoundaryPoints"/> of a backup that will not be merged again. A day has 43,200
    /// points, and only a restore to one of them needs the others in its backup.
    /// </summary>
    internal Manifest Abridge() =>
        Level >= 2 && !IsInLog && BoundaryPoints().ToImmutableArray() is var kept && kept.Length < Points.Length
            ? this with
            {
                Points = kept,
                IsAbridged = true,
            }
            : this;

    static bool IsRegular(RecoveryPoint point, RecoveryPoint next) =>
        (point.Era, point.OffsetMs) == (next.Era, next.OffsetMs)
        && (next.Time - point.Time).TotalMilliseconds is >= 0 and < State.Time.Timeline.ImplausibleMs;

    /// <summary>
    /// Returns the wrapped key of the content, or <c>null</c> if the content is unencrypted or uses the key derived
    /// from the key file.
    /// </summary>
    internal WrappedKey? DataKey(BackupContent content) =>
        content.DataKey is { } id ? DataKeys!.Value.First(key => key.Id == id) : null;
}
