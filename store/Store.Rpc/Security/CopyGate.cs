using System.Diagnostics.CodeAnalysis;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Store.Net.Connections;

namespace Store.Rpc.Security;

/// <summary>What a copy requires of its clients in addition to its own settings, from least to most.</summary>
public enum ClientRestriction
{
    None,

    /// <summary>The source requires certificates, so a client must have one or be a trusted local user.</summary>
    Certificate,

    /// <summary>The source's users are unknown, so a client must be a trusted local user.</summary>
    LocalUser,
}

/// <summary>Keeps a shadow, a standby or a migrated member from serving clients that its source would reject.</summary>
/// <param name="restriction">Returns the current restriction.</param>
/// <param name="requiresAuth">Whether the member has <c>--require-auth</c>.</param>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and streams may hold its token.")]
public sealed class CopyGate(Func<ClientRestriction> restriction, LocalUsers trusted, bool requiresAuth)
{
    public const string OpenFlag = "allow-unauthenticated-clients",
        UsersFlag = "trusted-local-users";

    CancellationTokenSource tightened = new();

    /// <summary>Is canceled when the restriction next increases.</summary>
    internal CancellationToken Tightened => Volatile.Read(ref tightened).Token;

    /// <summary>Explains a restriction and its remedies.</summary>
    public static string Describe(ClientRestriction restriction) =>
        restriction == ClientRestriction.Certificate
            ? "this member's data comes from a cluster that requires client certificates; connect as the member's user"
                + $" on its host, or start the member with --client-cert-auth, --{UsersFlag} or --{OpenFlag}"
            : "etcd has rejected this shadow, whose users may therefore be outdated; connect as the member's user on"
                + " its host, or correct the shadow's credentials for etcd";

    /// <summary>Ends the open streams, so that their clients are checked again when they reconnect.</summary>
    public void EndStreams() => _ = Interlocked.Exchange(ref tightened, new()).CancelAsync();

    /// <summary>Returns the error for a request, or <c>null</c> if the request may proceed.</summary>
    /// <param name="isAdministration">
    /// Whether the request manages the cluster and returns no keys. The operator must be able to do that from another
    /// pod, with a certificate or, under <c>--require-auth</c>, with root's password.
    /// </param>
    internal Status? Rejection(HttpContext http, bool isAdministration)
    {
        var current = restriction();
        if (current == ClientRestriction.None)
            return null;
        var origin = http.Features.GetRequiredFeature<ConnectionOrigin>();
        var isAdmitted =
            (origin.IsVerified && current == ClientRestriction.Certificate)
            || (isAdministration && (origin.IsVerified || requiresAuth))
            || trusted.Contains(origin.User);
        return isAdmitted
            ? null
            : new(StatusCode.PermissionDenied, $"etcdserver: permission denied: {Describe(current)}");
    }
}
