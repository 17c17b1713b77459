using Store.Protocol.Replication;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Rpc.Pipeline;

/// <summary>
/// The role in which a member acts. The status, the metrics, <c>/primary</c> and the errors of requests all use it.
/// </summary>
/// <param name="started">Completes when the member has contacted the other sites, or has given up.</param>
/// <param name="urls">The client URLs of the sites by name, or <c>null</c> if the member has no sites.</param>
/// <param name="isShadow">Whether the member's flags make it a shadow.</param>
public sealed class MemberRole(Task started, ILookup<string, string>? urls, bool isShadow = false)
{
    public static readonly MemberRole WithoutSites = new(Task.CompletedTask, urls: null);

    public Task Started => started;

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
    bool IsUnconfirmed(StateView view) =>
        !started.IsCompletedSuccessfully
        && view.Replication.Role == ClusterRole.Primary
        && (urls is not null || isShadow || view.Replication.Cluster is not null);
}
