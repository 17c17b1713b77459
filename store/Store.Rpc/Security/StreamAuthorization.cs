using Store.Rpc.Wire;
using Store.State;

namespace Store.Rpc.Security;

/// <summary>
/// The authorization of one long-lived call. It is revoked when the caller loses anything that it had when it was
/// admitted: a permission, a role, its password, its user, or anonymous access because authentication was enabled. The
/// call then ends with Unavailable, on which etcd's clients reconnect, resume and are authorized again.
/// </summary>
/// <remarks>
/// <see cref="Revoked"/> ends calls that are waiting, but it is signaled asynchronously. A call that has read data
/// therefore checks <see cref="IsValid"/> before it sends it: keys, users and roles are published in one view, so the
/// check sees every change that is older than the data.
/// </remarks>
public sealed class StreamAuthorization(StreamAuthorizations owner) : IDisposable
{
    readonly Lock gate = new();

    /// <summary>Never disposed: it has no timer, and <see cref="Recheck"/> may run after the call has ended.</summary>
    readonly CancellationTokenSource revoked = new();
    string user = "";

    /// <summary>Users and roles at the latest grant. All earlier grants were still valid then.</summary>
    AuthView? granted;

    /// <summary>The view that <see cref="granted"/> was last compared with.</summary>
    AuthView? compared;
    bool isRevoked;

    public CancellationToken Revoked => revoked.Token;

    public bool IsValid
    {
        get
        {
            lock (gate)
            {
                // Read under the lock, so that the view is never older than the latest grant.
                var current = owner.Current;
                if (granted is not null && !ReferenceEquals(compared, current))
                    isRevoked |= !current.KeepsRights(granted, user);
                compared = current;
                return !isRevoked;
            }
        }
    }

    /// <summary>Records that <see cref="AccessControl"/> has admitted a request of this call.</summary>
    public void Grant(AuthResult bearer)
    {
        if (bearer is not { Error: StoreError.None, Checked: { } view })
            return;
        lock (gate)
        {
            isRevoked |= granted is not null && !view.KeepsRights(granted, user);
            (granted, compared, user) = (view, view, bearer.Credentials.User ?? "");
        }
        // A change may have been published between the admission and this grant.
        Recheck();
    }

    /// <exception cref="Grpc.Core.RpcException">The authorization was revoked.</exception>
    public void Require()
    {
        if (!IsValid)
            throw StatusMapping.ToException(StoreError.AuthorizationRevoked);
    }

    /// <summary>Signals <see cref="Revoked"/> if the authorization is no longer valid.</summary>
    public void Recheck()
    {
        if (!IsValid)
            _ = revoked.CancelAsync();
    }

    public void Dispose() => owner.Remove(this);
}
