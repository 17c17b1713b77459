using Google.Protobuf;
using Store.Client;
using Store.Protocol.History;
using Store.State.Keyspaces;

namespace Store.Cli.Suggestions;

/// <summary>What a suggested <c>store restore</c> selects. Each property is one of the command's flags.</summary>
public sealed record UndoSelection(KeySelection Keys)
{
    /// <summary>The most objects of one namespace that a command names. More are selected by their period.</summary>
    const int MaxNamedObjects = 8;

    public string Namespace { get; init; } = "";

    public IReadOnlyList<string> Resources { get; init; } = [];

    public long? At { get; init; }

    public long? Until { get; init; }

    public bool Shallow { get; init; }

    public bool OnlyDeleted { get; init; }

    public bool Raw { get; init; }

    /// <summary>
    /// Selects the keys that a group deleted, and none that another group deleted. Returns <c>null</c> if no
    /// arguments can do that, as for a forged namespace.
    /// </summary>
    /// <param name="searched">The keys whose changes were grouped.</param>
    public static UndoSelection? Undoing(ChangeGroup group, KeySelection searched)
    {
        if (group.Namespace.Contains('\0'))
            return null;
        var selection = group.Kubernetes ? ObjectsOf(group) : KeysOf(group, searched);
        return selection is null ? null : selection with { At = group.RestoreRevision, OnlyDeleted = true };
    }

    static UndoSelection KeysOf(ChangeGroup group, KeySelection searched)
    {
        if (group is { Counts.Deleted: 1, Members: [var only] })
            return new(KeySelection.Of(only.Key));
        if (searched.IsSingleKey)
            return new(searched);
        // The common directory can be wider than the range that the user may read.
        var isNarrower = group.Prefix.Length > searched.Bytes.Length;
        return new(KeySelection.OfPrefix(isNarrower ? group.Prefix : searched.Bytes))
        {
            Until = group.LastRevision,
            // Each subdirectory of the searched one, or of a tenant's keyspace, has its own groups.
            Shallow = !isNarrower || IsTopLevel(group.Prefix.Span),
        };
    }

    /// <summary>Returns whether a directory is the root of a keyspace. A leading slash forms no subdirectory.</summary>
    static bool IsTopLevel(ReadOnlySpan<byte> directory) =>
        Keyspace.WithoutPrefix([.. directory, 0]).ToArray() is [0] or [(byte)'/', 0];

    /// <summary>Names the causes of the deletions. The restore finds their dependents.</summary>
    static UndoSelection? ObjectsOf(ChangeGroup group)
    {
        var all = new UndoSelection(KeySelection.OfPrefix(group.Prefix)) { Namespace = group.Namespace };
        if (group.Type == ChangeGroup.Types.Type.NamespaceDeletion)
            return all;
        if (group.Causes.Count > 0 && group.Causes.All(HasExactName))
            if (group.Causes.Count <= MaxNamedObjects || group.Namespace.Length == 0)
                return all with { Resources = [.. group.Causes.Select(cause => $"{cause.Resource}/{cause.Name}")] };
        if (group.Causes is [var only])
            return new(KeySelection.Of(only.Key));
        var period = group.Terminating ? all : all with { Until = group.LastRevision };
        if (group.Namespace.Length > 0)
            return period;
        // The period alone would include the deletions in all namespaces.
        return group.CauseResources.Count > 0 ? period with { Resources = [.. group.CauseResources] } : null;
    }

    /// <summary>The member truncates long names, and no argument can contain a NUL character.</summary>
    static bool HasExactName(GroupMember cause) =>
        cause.Key.Span.EndsWith(ByteString.CopyFromUtf8("/" + cause.Name).Span) && !cause.Key.Span.Contains((byte)0);
}
