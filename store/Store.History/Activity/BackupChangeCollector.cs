using System.Text;
using Google.Protobuf;
using Store.Kubernetes.Deletions;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Store.State.History;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>Collects the changes from backups that match a request, and finds the deletions among them.</summary>
sealed class BackupChangeCollector(ActivityRequest request)
{
    /// <summary>The maximum memory use of the changes.</summary>
    public const int MemoryBytes = 24 << 20;

    const int ChangeBytes = 400,
        MaxDirectoryBytes = 512;

    /// <summary>How long before the deletion of an encrypted Namespace its updates count as part of it.</summary>
    const long EncryptedWindowMs = 5 * 60_000;

    readonly List<BackupChange> changes = [];
    readonly HashSet<KeyDirectory> directories = [];

    /// <summary>See <see cref="TemporaryRevisions"/>.</summary>
    readonly HashSet<long> temporary = [];
    long bytes;

    public bool IsFull => bytes >= MemoryBytes;

    /// <summary>Adds a change. Those of one key must arrive newest first.</summary>
    /// <param name="earliest">The first revision of the gap, or else that of the change.</param>
    public void Add(Change change, long earliest)
    {
        var revision = change.Position.Revision;
        var directory = Identify(change);
        if (
            earliest == revision
            && directory.Resource is null
            && directory.IsHeartbeat
            && change.Key.Span.IndexOf(Encoding.UTF8.GetBytes(InternalKeys.UndoRecords)) >= 0
        )
            temporary.Add(revision);
        var name = directory.HoldsNamespaces ? ChangeCollector.NameOf(change.Key.ToByteArray()) : directory.Namespace;
        var isDeleted = change.Kind == ChangeKind.Deleted;
        var type =
            directory.IsHeartbeat || (directory.UpdatesAreHeartbeats && change.Kind == ChangeKind.Changed)
                ? GroupType.Heartbeats
            : isDeleted && directory.Resource is not { IsEphemeral: true } ? GroupType.Deletions
            : GroupType.Writes;
        // The write of an object may turn out to be part of a deletion.
        var mayBeListed = request.Lists(type) || (type == GroupType.Writes && directory.Resource is not null);
        if (!mayBeListed || (request.Namespace.Length > 0 && request.Namespace != name))
            return;
        if (directories.TryGetValue(directory, out var known))
            directory = known;
        else if (directories.Add(directory))
            bytes += ChangeBytes + 3L * change.Key.Length;
        bytes += ChangeBytes + change.Key.Length;
        var before = change.Before;
        changes.Add(
            new(ByteString.CopyFrom(change.Key.Span), directory, name, change.Kind, revision)
            {
                Earliest = earliest,
                TimeMs = change.TimeMs,
                Type = type,
                Replaced = (before?.CreateRevision ?? 0, before?.ModRevision ?? 0),
                WasTerminating =
                    before is null || directory.Resource is null
                        ? false
                        : ObjectMetadata.Read(before.Value)?.IsTerminating,
                WasManaged = isDeleted && before is not null && GroupSummary.IsManaged(before),
            }
        );
    }

    /// <summary>Returns the changes after a revision, oldest first, each linked to its deletion.</summary>
    public List<BackupChange> Drain(long after)
    {
        changes.RemoveAll(change => change.Revision <= after || temporary.Contains(change.Revision));
        var deletions = changes
            .Where(change => change is { Directory.Resource.IsEphemeral: false, Type: not GroupType.Heartbeats })
            .GroupBy(change => change.Key)
            .SelectMany(key => DeletionsOf([.. key]))
            .ToList();
        var ofObjects = deletions.ToLookup(each => each.Last.Key, each => each.Deletion);
        var ofNamespaces = deletions
            .Where(each => each.Deletion.IsOfNamespace)
            .ToLookup(each => (each.Last.Directory.Prefix, each.Last.Namespace), each => each.Deletion);
        return [.. changes.Select(Link).Where(change => request.Lists(change.Type)).OrderBy(change => change.Revision)];

        BackupChange Link(BackupChange change)
        {
            var candidates = ofNamespaces[(change.Directory.Prefix, change.Namespace)].Concat(ofObjects[change.Key]);
            return
                change.Type != GroupType.Heartbeats
                && candidates.FirstOrDefault(each => each.Contains(change.Revision)) is { } deletion
                ? change with
                {
                    Deletion = deletion,
                    Type = deletion.IsOfNamespace ? GroupType.NamespaceDeletion : GroupType.Deletions,
                }
                : change;
        }
    }

    /// <summary>A deletion begins with the write that marked the object.</summary>
    /// <param name="history">The changes of one object, newest first.</param>
    static IEnumerable<(BackupChange Last, Deletion Deletion)> DeletionsOf(List<BackupChange> history)
    {
        foreach (var (index, last) in history.Index().Where(each => each.Item.Kind == ChangeKind.Deleted))
        {
            var resource = last.Directory.Resource!;
            var first = last;
            foreach (var earlier in history.Skip(index + 1).TakeWhile(change => change.Kind == ChangeKind.Changed))
            {
                if (
                    !(
                        first.WasTerminating
                        ?? (resource.IsContainer && last.TimeMs - earlier.TimeMs < EncryptedWindowMs)
                    )
                )
                    break;
                first = earlier;
            }
            var isPartial = first.WasTerminating is true;
            yield return (
                last,
                new(first.Earliest, last.Revision, isPartial, last.Namespace, resource)
                {
                    Written = first.Replaced.Written,
                }
            );
        }
    }

    KeyDirectory Identify(Change change)
    {
        var key = change.Key.Span;
        var tenant = key[..KeyScanner.TenantPrefixLength(key)];
        if (InternalKeys.Contains(key))
            return new(ByteString.CopyFrom(tenant), null, "") { IsHeartbeat = true };
        if ((change.After ?? change.Before) is { } stored && KubernetesKey.Of(key, stored.Value.Span) is { } read)
            return new(
                ByteString.CopyFrom([.. tenant, .. Encoding.UTF8.GetBytes(read.Prefix)]),
                read.Resource,
                read.Namespace ?? ""
            );
        var searched = KeyScanner.DirectoryOf(request.Key.Span);
        var top = KeyScanner.ChildOf(key, Math.Max(tenant.Length, key.StartsWith(searched) ? searched.Length : 0));
        return new(
            ByteString.CopyFrom(KeyScanner.DirectoryOf(top[..Math.Min(top.Length, MaxDirectoryBytes)])),
            null,
            ""
        );
    }
}
