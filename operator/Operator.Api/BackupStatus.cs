using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>What the agents found at the location when they looked last. The conditions judge it.</summary>
public sealed record BackupStatus
{
    [Doc("Where backups are kept.")]
    public string? Location { get; init; }

    [Doc(
        "Backups are encrypted for this public key, and only who has its private key can restore them: the"
            + " first 16 digits that openssl pkey -in FILE -pubout -outform DER | sha256sum prints. Absent where one"
            + " key does both."
    )]
    public string? PublicKey { get; init; }

    [Doc("Every moment since can be restored, until recoverableUntil.")]
    public DateTime? RecoverableFrom { get; init; }

    [JsonPropertyName("olderMoments")]
    [Doc("What can be restored of before: single moments, oldest first. The last hundred of them.")]
    public IReadOnlyList<OlderMomentsStatus>? Older { get; init; }

    [Doc(
        "Everything that was acknowledged before can be restored. By itself it is written when it has moved by"
            + " half of spec.backup.recoveryPointSeconds; the agents' metrics have it to the second."
    )]
    public DateTime? RecoverableUntil { get; init; }

    [Doc("The revision that goes with it.")]
    public long? RecoverableRevision { get; init; }

    [Doc("Full backups that are there.")]
    public int? Fulls { get; init; }

    [Doc("The newest full backup.")]
    public FullBackupStatus? LastFull { get; init; }

    [Doc("The last time that a backup was restored for practice.")]
    public DrillStatus? LastDrill { get; init; }

    [Doc("When a drill last passed.")]
    public DateTime? LastPassedDrill { get; init; }
}

public sealed record OlderMomentsStatus
{
    [Doc("The moment, or the first of several.")]
    public required DateTime From { get; init; }

    [Doc("Every moment up to this one can be restored, too; absent for a single one.")]
    public DateTime? Until { get; init; }
}

public sealed record FullBackupStatus
{
    [Doc("Its name at the location.")]
    public required string Id { get; init; }

    [Doc("The revision that it holds.")]
    public long Revision { get; init; }

    [Doc("The moment that it holds.")]
    public DateTime Time { get; init; }

    [Doc("Bytes of its content.")]
    public long Bytes { get; init; }

    [Doc("Bytes that are stored of it, compressed.")]
    public long StoredBytes { get; init; }
}

public sealed record DrillStatus
{
    [Doc("When it was.")]
    public DateTime Time { get; init; }

    [Doc("Whether the backup was restored, opened, and found to be what the member had.")]
    public bool Passed { get; init; }

    [Doc("The revision that was restored.")]
    public long Revision { get; init; }

    [Doc("How long it took.")]
    public long Seconds { get; init; }

    [Doc("What was wrong, or was not tried; absent when there is nothing to say.")]
    public string? Message { get; init; }
}
