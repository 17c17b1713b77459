using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Store.State.History;
using static Store.History.Activity.GroupSummary;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>Describes groups of changes from the backups.</summary>
/// <param name="present">Shows which of the deleted keys are still missing.</param>
sealed class BackupGroupSummary(HistoryReader present)
{
    public ChangeGroup Describe(PendingGroup<BackupChange> group)
    {
        var last = group.Changes[0];
        var restoreRevision = group.FirstRevision - 1;
        var keys = group
            .Changes.GroupBy(change => change.Key, (_, changes) => NetEffect([.. changes]))
            .OrderBy(change => change.Key, Comparer<ByteString>.Create((a, b) => a.Span.SequenceCompareTo(b.Span)))
            .ToList();
        // The other deleted keys are consequences, or were created after the point to restore.
        var lost = keys.FindAll(change =>
            change is { Kind: ChangeKind.Deleted, WasManaged: false, Directory.Resource: not { IsEphemeral: true } }
            && change.Replaced.Created <= restoreRevision
        );
        var causes = last is { Type: GroupType.Deletions, Directory.Resource: not null } ? lost : [];
        var causeTypes = causes
            .Select(change => $"{change.Directory.Resource}")
            .Distinct(StringComparer.Ordinal)
            .ToList();
        var types = keys.Where(change => change.Directory.Resource is not null)
            .GroupBy(change => change.Directory.Resource!);
        return new()
        {
            Type = last.Type,
            Kubernetes = last.Directory.Resource is not null,
            Prefix = last.Directory.Resource is not null ? last.Directory.Prefix : CommonDirectory(keys),
            Namespace = last.Namespace,
            RestoreRevision = restoreRevision,
            LastRevision = last.Revision,
            FirstTimeMs = group.FirstTimeMs,
            LastTimeMs = group.LastTimeMs,
            Counts = CountsOf(keys),
            Resources = { types.OrderByDescending(type => type.Count()).Take(MaxResources).Select(Describe) },
            Members = { MembersOf(keys) },
            Causes = { causes.Count <= MaxMembers ? MembersOf(causes) : [] },
            CauseResources = { causeTypes.Count <= MaxResources ? causeTypes : [] },
            Restorable = last.Type is GroupType.Deletions or GroupType.NamespaceDeletion ? lost.Count(IsMissing) : 0,
            Truncated = group.IsTruncated || keys.Exists(change => change.Deletion is { IsPartial: true }),
            HasLaterVersions = group.Written > restoreRevision,
        };
    }

    /// <param name="changes">The changes of one key, newest first.</param>
    static BackupChange NetEffect(List<BackupChange> changes) =>
        changes[0].Kind != ChangeKind.Deleted && changes[^1].Kind == ChangeKind.Created
            ? changes[0] with
            {
                Kind = ChangeKind.Created,
            }
            : changes[0];

    bool IsMissing(BackupChange change) =>
        present.Histories(change.Key.Span, [], after: 0, maxKeys: 1) is not [{ Exists: true }];

    static ResourceChanges Describe(IGrouping<KubernetesResource, BackupChange> type) =>
        new()
        {
            Resource = type.Key.ToString(),
            Kind = type.Key.BuiltInKind() ?? "",
            Counts = CountsOf([.. type]),
        };

    static ChangeCounts CountsOf(List<BackupChange> keys) =>
        new()
        {
            Created = keys.Count(change => change.Kind == ChangeKind.Created),
            Changed = keys.Count(change => change.Kind == ChangeKind.Changed),
            Deleted = keys.Count(change => change.Kind == ChangeKind.Deleted),
        };

    static IEnumerable<GroupMember> MembersOf(List<BackupChange> keys) =>
        from change in keys.Take(MaxMembers)
        where change.Key.Length <= MaxMemberKeyBytes
        select new GroupMember
        {
            Key = change.Key,
            Kind = change.Kind,
            Revision = change.Revision,
            Resource = change.Directory.Resource?.ToString() ?? "",
            Namespace = change.Directory.Namespace,
            Name = change.Directory.Resource is null ? "" : ChangeCollector.NameOf(change.Key.ToByteArray()),
        };

    static ByteString CommonDirectory(List<BackupChange> keys)
    {
        var first = keys[0].Key.Span;
        var common = Math.Min(first.CommonPrefixLength(keys[^1].Key.Span), MaxMemberKeyBytes);
        return ByteString.CopyFrom(KeyScanner.DirectoryOf(first[..common]));
    }
}
