using Store.Backup.Format;

namespace Store.Backup.Tests;

/// <summary>Creates minimal manifests for tests.</summary>
static class TestManifests
{
    static readonly DateTimeOffset Start = new(2026, 11, 23, 0, 30, 0, TimeSpan.Zero);

    /// <summary>Creates the manifest of a full backup.</summary>
    /// <param name="at">The backup time, in hours after 00:30 on a Monday.</param>
    public static Manifest Full(long to, double at = 0, long compacted = -1) =>
        Of(BackupKind.Full, 0, to, at, compacted);

    public static Manifest Incremental(long from, long to, double at = 0, int level = 0) =>
        Of(BackupKind.Incremental, from, to, at, -1) with
        {
            Level = level,
        };

    /// <summary>Returns a backup as feature level 2 stores it.</summary>
    public static Manifest Streamed(Manifest backup, Placement placement = Placement.Catalog) =>
        backup with
        {
            FeatureLevel = Protocol.FeatureLevels.StreamedBackups,
            FromIndex = backup.IsFull ? null : (ulong)backup.From,
            Placement = placement,
            IndexBytes = 1,
        };

    public static DateTimeOffset Time(double at) => Start.AddHours(at);

    static Manifest Of(BackupKind kind, long from, long to, double at, long compacted) =>
        new()
        {
            FeatureLevel = Protocol.FeatureLevels.First,
            Id = BackupName.NewId(Time(at), (uint)to),
            History = "history",
            Kind = kind,
            ClusterId = BackedUpMachine.ClusterId,
            Incarnation = BackedUpMachine.Incarnation,
            MemberId = "1",
            From = from,
            To = to,
            Compacted = compacted,
            AppliedIndex = (ulong)to,
            RevisionChecksum = 0,
            Points = [new(to, Time(at))],
            PlainBytes = 3,
            Parts = [new(3, 3, new('0', 64))],
            Version = "test",
        };
}
