using Store.Kubernetes.Deletions;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.History.Activity;

/// <summary>What decides the group of a change, whether it is in the member's history or in the backups.</summary>
interface IListedChange
{
    KeyDirectory Directory { get; }

    GroupType Type { get; }

    /// <summary>The namespace in which the change is listed.</summary>
    string Namespace { get; }

    /// <summary>The deletion of a Kubernetes object that the change is part of, or <c>null</c>.</summary>
    Deletion? Deletion { get; }

    long Revision { get; }

    /// <summary>The first revision that must be undone to undo the change.</summary>
    long FirstRevision { get; }

    /// <inheritdoc cref="FoundChange.Written"/>
    long Written { get; }
}
