using Store.Protocol.Replication;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Rpc.Pipeline;

/// <summary>
/// The role in which a member acts. The status, the metrics, <c>/primary</c> and the errors of requests all use it.
/// </summary>
/// <param name="urls">The client URLs of the sites by name, or <c>null</c> if the member has no sites.</param>
/// <param name="isShadow">Whether the member's flags make it a shadow.</param>
public sealed class MemberRole(Confirmation confirmation, ILookup<string, string>? urls, bool isShadow = false)
{
    public const string ResumeAdvice =
        "it has restarted or lost its quorum; restore contact, or run 'store standby resume' if no other site was"
        + " promoted";

    public static readonly MemberRole WithoutSites = CreateConfirmed();

    public Confirmation Confirmation => confirmation;

    /// <summary>Returns whether only contact with the other sites or a command lets the member serve.</summary>
    public bool AwaitsResume(StateView view) => confirmation.IsWaiting && urls is not null && IsUnconfirmed(view);

    /// <summary>
    /// Returns the ID of the current wait, or an empty string. Every start and every interruption changes it.
    /// </summary>
    public string WaitIdIn(StateView view) =>
        AwaitsResume(view) && view.Replication.Cluster is { } link ? $"wait-{link.Link.Instance:x16}" : "";

    public ClusterRole In(StateView view) => IsUnconfirmed(view) ? ClusterRole.Waiting : view.Replication.Role;

    /// <summary>Returns what the member serves. Stale reads of existing data need no confirmation.</summary>
    public KeyspaceState KeyspaceIn(StateView view) =>
        IsUnconfirmed(view)
            ? new KeyspaceState(
                Writes: StoreError.ClusterWaiting,
                LocalReads: view.Revision > Revision.Initial ? StoreError.None : StoreError.ClusterWaiting,
                Leases: StoreError.ClusterWaiting
            )
            : view.ClusterKeyspace;

    /// <summary>Returns the client URLs of the site that was last promoted, unless it is this one.</summary>
    public IEnumerable<string> PrimaryUrls(StateView view) =>
        urls is not null && view.Replication is { Latest.Site: var site, OwnsEpoch: false } own && site != own.Site
            ? urls[site]
            : [];

    /// <summary>Returns whether the member will serve as the primary unless another site has been promoted.</summary>
    public bool IsUnconfirmed(StateView view) =>
        !confirmation.IsValid
        && view.Replication.Role == ClusterRole.Primary
        && (urls is not null || isShadow || view.Replication.Cluster is not null);

    static MemberRole CreateConfirmed()
    {
        var confirmed = new Confirmation(nowMs: () => 0);
        confirmed.Grant();
        return new(confirmed, urls: null);
    }
}
