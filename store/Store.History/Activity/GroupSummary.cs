using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.History;
using Store.State.Mvcc;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>Describes groups of changes. It reads only a few values per group and resource type.</summary>
/// <param name="readable">The caller's range.</param>
sealed class GroupSummary(HistoryReader reader, KeySpan readable, TemporaryRevisions temporary)
{
    public const int MaxMembers = 100,
        MaxMemberKeyBytes = 2_048,
        MaxResources = 50;

    const int MaxHeartbeatObjects = 20_000,
        Samples = 3;

    static readonly KubernetesResource[] HeartbeatTypes =
    [
        .. KubernetesResource
            .BuiltIn.Values.Where(type => type is { IsHeartbeat: true, IsNamespaced: true })
            .OrderBy(type => type.Directory, StringComparer.Ordinal),
    ];

    readonly Dictionary<KubernetesResource, string> kinds = [];

    public ChangeGroup Describe(PendingGroup<FoundChange> group)
    {
        var last = group.Changes[0];
        var directory = last.Key.Directory;
        var restoreRevision = group.FirstRevision - 1;
        var keys = group.Changes.DistinctBy(change => change.Key).OrderBy(change => change.Key.Order).ToList();
        var types = keys.GroupBy(change => change.Key.Directory.Resource).OrderByDescending(type => type.Count());
        var causes = keys.FindAll(change =>
            change
                is { Type: GroupType.Deletions, IsCause: true }
                    or { Type: GroupType.Deletions, Deletion: null, Key.Directory.Resource: not null }
            && (change.Key.History.ExistedAt(restoreRevision) || change.Deletion is { IsPartial: true })
        );
        var causeTypes = causes.Select(change => $"{change.Key.Directory.Resource}").Distinct().ToList();
        var summary = new ChangeGroup
        {
            Type = last.Type,
            Kubernetes = directory.Resource is not null,
            Prefix = directory.Resource is not null ? directory.Prefix : CommonDirectory(keys),
            Namespace = last.Namespace,
            RestoreRevision = restoreRevision,
            LastRevision = last.Revision,
            FirstTimeMs = group.FirstTimeMs,
            LastTimeMs = group.LastTimeMs,
            Counts = CountsOf(keys, restoreRevision),
            Members = { MembersOf(keys, restoreRevision) },
            Causes = { causes.Count <= MaxMembers ? MembersOf(causes, restoreRevision) : [] },
            CauseResources = { causeTypes.Count <= MaxResources ? causeTypes : [] },
            Truncated = group.IsTruncated || keys.Exists(change => change.Deletion is { IsPartial: true }),
            Terminating = keys.Exists(change => change.Deletion is { IsTerminating: true }),
            CreatedThenChanged = keys.Count(change => IsCreatedThenChanged(change, restoreRevision)),
            HasLaterVersions = group.Written > restoreRevision,
        };
        var isUndone = keys.Exists(change =>
            change is { IsCause: true, Key.History.Exists: true } && change.Key.History.IsDeletion(change.Index)
        );
        foreach (var type in types.Take(MaxResources))
        {
            if (last.Type is GroupType.Deletions or GroupType.NamespaceDeletion)
                summary.Restorable += CountRestorable(type, restoreRevision, isUndone);
            if (type.Key is { } resource)
                summary.Resources.Add(
                    new ResourceChanges
                    {
                        Resource = resource.ToString(),
                        Kind = KindOf(resource, type.First()),
                        Counts = CountsOf(type, restoreRevision),
                    }
                );
        }
        if (last.Type == GroupType.NamespaceDeletion)
            foreach (var type in HeartbeatTypes)
                CountHeartbeatObjects(summary, type);
        return summary;
    }

    /// <summary>The scan skips Events and Leases, but the plan for a deleted namespace lists them.</summary>
    void CountHeartbeatObjects(ChangeGroup summary, KubernetesResource type)
    {
        var path = Encoding.UTF8.GetBytes($"{type.Directory}/{summary.Namespace}/");
        var start = ByteString.CopyFrom([.. summary.Prefix.Span, .. path]);
        var found = reader.Histories(
            start.Span,
            KeySpan.OfPrefix(start).RangeEnd.Span,
            summary.RestoreRevision,
            MaxHeartbeatObjects
        );
        var deleted = found.Count(history =>
            history.ExistedAt(summary.RestoreRevision)
            && !history.ExistedAt(summary.LastRevision)
            && readable.Contains(history.Key)
        );
        if (deleted == 0)
            return;
        summary.Counts.Deleted += deleted;
        summary.Truncated |= found.Count == MaxHeartbeatObjects;
        if (summary.Resources.Count < MaxResources)
            summary.Resources.Add(
                new ResourceChanges
                {
                    Resource = $"{type}",
                    Kind = type.BuiltInKind() ?? "",
                    Counts = new() { Deleted = deleted },
                }
            );
    }

    /// <summary>Returns the net effect of a group on a key.</summary>
    /// <param name="last">The key's last change in the group.</param>
    static ChangeKind NetKind(FoundChange last, long restoreRevision) =>
        last.Key.History.IsDeletion(last.Index) || last is { Type: GroupType.Deletions, IsCause: true }
            ? ChangeKind.Deleted
        : last.Key.History.IsCreation(last.Index) || !last.Key.History.ExistedAt(restoreRevision) ? ChangeKind.Created
        : ChangeKind.Changed;

    static bool IsCreatedThenChanged(FoundChange last, long restoreRevision) =>
        NetKind(last, restoreRevision) == ChangeKind.Created && !last.Key.History.IsCreation(last.Index);

    static ChangeCounts CountsOf(IEnumerable<FoundChange> keys, long restoreRevision)
    {
        var counts = keys.CountBy(change => NetKind(change, restoreRevision)).ToDictionary();
        return new()
        {
            Created = counts.GetValueOrDefault(ChangeKind.Created),
            Changed = counts.GetValueOrDefault(ChangeKind.Changed),
            Deleted = counts.GetValueOrDefault(ChangeKind.Deleted),
        };
    }

    static IEnumerable<GroupMember> MembersOf(List<FoundChange> keys, long restoreRevision) =>
        from change in keys.Take(MaxMembers)
        let key = change.Key.History.Key
        let resource = change.Key.Directory.Resource
        where key.Length <= MaxMemberKeyBytes
        select new GroupMember
        {
            Key = UnsafeByteOperations.UnsafeWrap(key),
            Kind = NetKind(change, restoreRevision),
            Revision = change.Revision,
            Resource = resource?.ToString() ?? "",
            Namespace = change.Key.Directory.Namespace,
            Name = resource is null ? "" : ChangeCollector.NameOf(key),
            CreatedThenChanged = IsCreatedThenChanged(change, restoreRevision),
        };

    /// <summary>The keys are sorted, so the first and the last one determine the common prefix.</summary>
    static ByteString CommonDirectory(List<FoundChange> keys)
    {
        var first = keys[0].Key.History.Key.AsSpan();
        var common = Math.Min(first.CommonPrefixLength(keys[^1].Key.History.Key), MaxMemberKeyBytes);
        return ByteString.CopyFrom(KeyScanner.DirectoryOf(first[..common]));
    }

    /// <summary>
    /// Counts the missing keys of one type. Lock keys and the Jobs of a CronJob are deleted routinely, so a type is not
    /// counted if its first few keys all had a lease or a controller.
    /// </summary>
    /// <param name="isUndone">
    /// Whether an object whose deletion caused the group exists again. An object that came back with it and is missing
    /// now belongs to a later deletion.
    /// </param>
    int CountRestorable(IGrouping<KubernetesResource?, FoundChange> type, long restoreRevision, bool isUndone)
    {
        var missing = type.Where(change =>
                change.Key.History is { Exists: false } history
                && history.IsDeletion(change.Index)
                && history.ExistedAt(restoreRevision)
                && !(isUndone && CameBack(change))
            )
            .ToList();
        var isRoutine =
            type.Key is { IsEphemeral: true }
            || missing.Take(Samples).All(change => change.LastValue(reader) is { } stored && IsManaged(stored));
        return isRoutine ? 0 : missing.Count;
    }

    /// <summary>A failed decryption also creates and deletes the key.</summary>
    bool CameBack(FoundChange deletion) =>
        Enumerable
            .Range(deletion.Index + 1, deletion.Key.History.Count - deletion.Index - 1)
            .Any(index => !temporary.Contains(deletion.Key.Directory, deletion.Key.History.RevisionAt(index)));

    public static bool IsManaged(KeyValue stored) =>
        stored.Lease != 0
        || (
            YamlValue.Read(stored.Value, out _)?["metadata"].Field("ownerReferences") is JsonArray owners
            && owners.Any(owner => owner.Field("controller") is JsonValue flag && flag.ToString() == "true")
        );

    string KindOf(KubernetesResource resource, FoundChange sample)
    {
        const int maxLength = 63;
        if (kinds.TryGetValue(resource, out var kind))
            return kind;
        kind = (sample.LastValue(reader) is { } stored ? YamlValue.Read(stored.Value, out _)?.Kind() : null)
            ?? resource.BuiltInKind();
        return kinds[resource] = kind is { Length: <= maxLength } ? kind : "";
    }
}
