using Store.Protocol.Tenants;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;

namespace Store.Rpc.Security;

/// <summary>
/// Tracks the authorization of one long-lived call. The authorization is revoked when the caller loses a permission or
/// role, the caller's password changes, or the user is deleted. For an anonymous caller, it is revoked when
/// authentication is enabled. The call then fails with Unavailable, which causes etcd clients to reconnect, resume, and
/// be authorized again.
/// </summary>
/// <remarks>
/// <see cref="Revoked"/> cancels calls that are waiting, but it is signaled asynchronously. A call must therefore check
/// <see cref="IsValid"/> after reading data and before sending that data. Keys, users, and roles are published in the
/// same view, so the check observes every permission change that was applied before the data was written.
/// </remarks>
public sealed class StreamAuthorization(StreamAuthorizations owner) : IDisposable
{
    readonly Lock gate = new();

    /// <summary>
    /// This source is never disposed, because it has no timer and <see cref="Recheck"/> may run after the call has
    /// completed.
    /// </summary>
    readonly CancellationTokenSource revoked = new();
    string user = "";

    /// <summary>
    /// The users and roles at the time of the most recent successful permission check. All permissions that were
    /// checked earlier were still valid at that time.
    /// </summary>
    AuthView? granted;

    /// <summary>The view that <see cref="granted"/> was last compared with.</summary>
    AuthView? compared;
    bool isRevoked;

    public CancellationToken Revoked => revoked.Token;

    /// <summary>
    /// A callback for when the caller's tenant is fenced or unfenced. Without one, the authorization is revoked
    /// instead.
    /// </summary>
    public Action? FenceChanged { get; set; }

    public bool IsValid
    {
        get
        {
            lock (gate)
            {
                // Read the current users and roles under the lock, so that they are never older than those of the most
                // recent permission check.
                var current = owner.Current;
                if (granted is not null && !ReferenceEquals(compared, current))
                    Compare(granted, current);
                compared = current;
                return !isRevoked;
            }
        }
    }

    /// <summary>Records that <see cref="AccessControl"/> has admitted a request of this call.</summary>
    public void Grant(AuthResult bearer)
    {
        if (bearer is not { Error: StoreError.None, CheckedView: { } view })
            return;
        lock (gate)
        {
            if (granted is not null)
                Compare(granted, view);
            granted = view;
            compared = view;
            user = bearer.Credentials.User ?? "";
        }
        // Users or roles may have changed since the permission check.
        Recheck();
    }

    /// <summary>Throws if the authorization is no longer valid.</summary>
    /// <exception cref="Grpc.Core.RpcException">The authorization was revoked.</exception>
    public void ThrowIfRevoked()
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

    void Compare(AuthView earlier, AuthView now)
    {
        isRevoked |= !now.RetainsPermissions(earlier, user);
        if (now.TenantOf(user)?.Since == compared!.TenantOf(user)?.Since)
            return;
        // The streams of a moved or suspended tenant do not wait, because this cluster may never serve them again.
        isRevoked |=
            FenceChanged is null || now.TenantOf(user) is { State: TenantState.Moved } or { IsSuspended: true };
        FenceChanged?.Invoke();
    }

    public void Dispose() => owner.Remove(this);
}
