using Store.Protocol.Replication;
using Store.State.Auth;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>A point in a cluster's history. Changes to users, roles and tenants create no revision.</summary>
/// <param name="AuthVersion">See <see cref="AuthView.Version"/>.</param>
public readonly record struct HistoryPosition(long Revision, ulong AuthVersion)
{
    public static readonly HistoryPosition Empty = new(Mvcc.Revision.Initial.Value, AuthView.Initial.Version);

    public static HistoryPosition Of(StateView view) => new(view.Revision.Value, view.Auth.Version);

    public static HistoryPosition Of(SourceInfo site) => new(site.Revision, site.AuthVersion);

    /// <summary>Returns the last position that an epoch shares with the previous one.</summary>
    public static HistoryPosition StartOf(Epoch epoch) => new(epoch.StartRevision, epoch.StartAuthVersion);

    public bool Includes(HistoryPosition other) => Revision >= other.Revision && AuthVersion >= other.AuthVersion;

    public HistoryPosition Min(HistoryPosition other) =>
        new(Math.Min(Revision, other.Revision), Math.Min(AuthVersion, other.AuthVersion));
}
