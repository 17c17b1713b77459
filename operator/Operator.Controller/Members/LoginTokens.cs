using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Auth;

namespace Operator.Controller.Members;

/// <summary>What the operator's logins got, one of each cluster. A token is good on every member for five minutes after
/// each use, and passes are more frequent.</summary>
sealed class LoginTokens(TimeProvider time)
{
    /// <summary>A trial costs the member a tenth of a second and a line in its log.</summary>
    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    /// <param name="Secret">Uid of the operator's own Secret at the time of the login.</param>
    public sealed record Login(string Uid, string Token, LoginUser User, string? Secret);

    sealed record Refusal(AuthSecrets Secrets, long At);

    readonly ConcurrentDictionary<ObjectKey, Login> logins = new();
    readonly ConcurrentDictionary<ObjectKey, Refusal> refusals = new();

    /// <summary>Of this very StoreCluster, and not of a former one of the same name.</summary>
    public Login? Of(StoreCluster cluster) =>
        logins.TryGetValue(ObjectKey.Of(cluster), out var login) && login.Uid == cluster.Uid() ? login : null;

    public void Keep(StoreCluster cluster, string token, LoginUser user, string? secret) =>
        logins[ObjectKey.Of(cluster)] = new Login(cluster.Uid(), token, user, secret);

    /// <summary>The passwords were wrong: they are not tried again for a while, unless there are others.</summary>
    public void Refuse(StoreCluster cluster, AuthSecrets secrets) =>
        refusals[ObjectKey.Of(cluster)] = new Refusal(secrets, time.GetTimestamp());

    public bool WereRefused(StoreCluster cluster, AuthSecrets secrets) =>
        refusals.TryGetValue(ObjectKey.Of(cluster), out var refusal)
        && refusal.Secrets == secrets
        && time.GetElapsedTime(refusal.At) < RetryInterval;

    public void Forget(ObjectKey key) => logins.TryRemove(key, out _);

    /// <summary>The StoreCluster is gone.</summary>
    public void ForgetAll(ObjectKey key)
    {
        Forget(key);
        refusals.TryRemove(key, out _);
    }
}
