using System.Collections.Concurrent;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Auth;

namespace Operator.Controller.Members;

/// <summary>
/// Caches the operator's authentication token for each cluster. A token remains valid on every member for five minutes
/// after each use. Reconciles run more often than that, which keeps the token valid.
/// </summary>
sealed class LoginTokens(TimeProvider time)
{
    /// <summary>
    /// The delay before rejected passwords are retried. Each attempt takes about 100 ms on the member and adds an entry
    /// to its log.
    /// </summary>
    static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    /// <summary>A successful authentication.</summary>
    /// <param name="Secret">The UID of the operator's Secret at the time of the authentication.</param>
    public sealed record Login(string Uid, string Token, LoginUser User, string? Secret);

    sealed record Rejection(AuthSecrets Secrets, long At);

    readonly ConcurrentDictionary<ObjectKey, Login> logins = new();
    readonly ConcurrentDictionary<ObjectKey, Rejection> rejections = new();

    /// <summary>
    /// Returns the cached login for this StoreCluster. A login for an earlier StoreCluster with the same name is
    /// ignored.
    /// </summary>
    public Login? Find(StoreCluster cluster) =>
        logins.TryGetValue(ObjectKey.Of(cluster), out var login) && login.Uid == cluster.Uid() ? login : null;

    public void Store(StoreCluster cluster, string token, LoginUser user, string? secret) =>
        logins[ObjectKey.Of(cluster)] = new Login(cluster.Uid(), token, user, secret);

    /// <summary>
    /// Records that the passwords were rejected, so that they are not retried for a while unless they change.
    /// </summary>
    public void RecordRejection(StoreCluster cluster, AuthSecrets secrets) =>
        rejections[ObjectKey.Of(cluster)] = new Rejection(secrets, time.GetTimestamp());

    public bool WereRejected(StoreCluster cluster, AuthSecrets secrets) =>
        rejections.TryGetValue(ObjectKey.Of(cluster), out var rejection)
        && rejection.Secrets == secrets
        && time.GetElapsedTime(rejection.At) < RetryInterval;

    public void Forget(ObjectKey key) => logins.TryRemove(key, out _);

    /// <summary>Discards all state for a StoreCluster that has been deleted.</summary>
    public void ForgetAll(ObjectKey key)
    {
        Forget(key);
        rejections.TryRemove(key, out _);
    }
}
