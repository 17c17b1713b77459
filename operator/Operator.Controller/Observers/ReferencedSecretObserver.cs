using System.Collections.Concurrent;
using k8s.Models;
using Operator.Core;

namespace Operator.Controller;

/// <summary>Reads the Secrets for backups and images until the cluster has formed. From then on it looks once a minute
/// whether the one with the key for backups is there. Where the operator may not read them, nothing is said of
/// them.</summary>
sealed class ReferencedSecretObserver(KubeApi api)
{
    static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);

    /// <summary>Secrets with keys for backups that were not gone, and when that was.</summary>
    readonly ConcurrentDictionary<ObjectKey, (string Name, DateTime At)> keys = new();

    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Formed)
            return view with { IsBackupKeyGone = await IsKeyGoneAsync(view, cancellation) };
        var there = new Dictionary<string, V1Secret>(StringComparer.Ordinal);
        foreach (var name in ReferencedSecrets.Of(view.Spec))
        {
            var answer = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (answer.Error is { NotFound: false })
                return view;
            if (answer.Value is { } secret)
                there[name] = secret;
        }

        var restored = (view.Status.Restore ?? view.Spec.Bootstrap?.Restore)?.EncryptionKeySecret;
        return view with
        {
            BackupSecrets = view.Spec.Backup is { } backup
                ? ReferencedSecrets.OfBackup(backup, view.Namespace, there, restored)
                : [],
            PullSecret = ReferencedSecrets.OfImages(view.Spec, view.Namespace, there),
        };
    }

    public void Forget(ObjectKey cluster) => keys.TryRemove(cluster, out _);

    async Task<bool> IsKeyGoneAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Backup?.EncryptionKeySecret is not { Name: var name })
            return false;
        var cluster = ObjectKey.Of(view.Cluster);
        if (
            keys.TryGetValue(cluster, out var seen)
            && seen.Name == name
            && (view.ObservedAt - seen.At).Duration() < LookInterval
        )
            return false;
        var answer = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
        if (answer.Error is { NotFound: true })
            return true;
        keys[cluster] = (name, view.ObservedAt);
        return false;
    }
}
