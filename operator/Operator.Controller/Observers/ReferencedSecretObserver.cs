using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>Reads the backup and image pull Secrets until the cluster has bootstrapped. Afterwards it checks once a
/// minute that the backup encryption key exists. Secrets that it may not read are not reported.</summary>
sealed class ReferencedSecretObserver(KubeApi api)
{
    static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);

    /// <summary>Secrets with keys for backups that were not gone, and when that was.</summary>
    readonly ConcurrentDictionary<ObjectKey, (string Name, DateTime At)> keys = new();

    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Formed)
            return view.With(view.Backup with { IsKeyMissing = await IsKeyGoneAsync(view, cancellation) });
        var there = new Dictionary<string, V1Secret>(StringComparer.Ordinal);
        foreach (var name in ReferencedSecrets.Of(view.Spec))
        {
            var response = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (response.Error is { NotFound: false })
                return view;
            if (response.Value is { } secret)
                there[name] = secret;
        }

        var restored = (view.Status.Restore ?? view.Spec.Bootstrap?.Restore)?.EncryptionKeySecret;
        return view.With(
            view.Backup with
            {
                SecretErrors = view.Spec.Backup is { } backup
                    ? ReferencedSecrets.OfBackup(backup, view.Namespace, there, restored)
                    : [],
                PullSecretError = ReferencedSecrets.OfImages(view.Spec, view.Namespace, there),
            }
        );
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
        var response = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
        if (response.Error is { NotFound: true })
            return true;
        keys[cluster] = (name, view.ObservedAt);
        return false;
    }
}
