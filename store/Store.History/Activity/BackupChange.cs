using Google.Protobuf;
using Store.Kubernetes.Deletions;
using Store.Protocol.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>A change that was read from the backups, or the net change of a key in a gap, without its values.</summary>
/// <param name="Namespace">The namespace that contains the object, or that the object is.</param>
sealed record BackupChange(ByteString Key, KeyDirectory Directory, string Namespace, ChangeKind Kind, long Revision)
    : IListedChange
{
    /// <summary>The earliest revision at which the change may have been made.</summary>
    public required long Earliest { get; init; }

    public long TimeMs { get; init; }

    /// <summary>The revisions that created and last wrote the replaced version, or 0 if there is none.</summary>
    public (long Created, long Written) Replaced { get; init; }

    /// <summary>Whether the replaced object was being deleted, or <c>null</c> if it cannot be decoded.</summary>
    public bool? WasTerminating { get; init; }

    /// <summary>Whether a deleted key had a lease or a controller.</summary>
    public bool WasManaged { get; init; }

    public GroupType Type { get; init; }

    public Deletion? Deletion { get; init; }

    public long FirstRevision => Deletion?.First ?? Earliest;

    public long Written =>
        Type != GroupType.Deletions || Directory.Resource is { IsDeletedRoutinely: true }
            ? 0
            : Deletion?.Written ?? Replaced.Written;
}
