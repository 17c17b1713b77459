using System.Collections.Concurrent;
using k8s.Models;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Observers;

/// <summary>
/// Reads the backup and image pull Secrets until the cluster has bootstrapped. Afterward, it checks once a minute that
/// the backup encryption key exists. Secrets that the operator has no permission to read are not reported.
/// </summary>
sealed class ReferencedSecretObserver(KubeApi api)
{
    static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The name of each cluster's encryption key Secret, and the time of the last check that did not report the Secret
    /// as missing.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, (string Name, DateTime At)> keys = new();

    public async Task<BackupObservation> ObserveAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.IsBootstrapped)
            return new BackupObservation { IsKeyMissing = await IsKeyMissingAsync(view, cancellation) };
        var secrets = new Dictionary<string, V1Secret>(StringComparer.Ordinal);
        foreach (var name in ReferencedSecrets.Names(view.Spec))
        {
            var response = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (response.Error is { NotFound: false })
                return new BackupObservation();
            if (response.Value is { } secret)
                secrets[name] = secret;
        }

        var restored = (view.Status.Restore ?? view.Spec.Bootstrap?.Restore)?.EncryptionKeySecret;
        return new BackupObservation
        {
            SecretErrors = view.Spec.Backup is { } backup
                ? ReferencedSecrets.ValidateBackup(backup, view.Namespace, secrets, restored)
                : [],
            PullSecretError = ReferencedSecrets.ValidatePullSecrets(view.Spec, view.Namespace, secrets),
        };
    }

    public void Forget(ObjectKey cluster) => keys.TryRemove(cluster, out _);

    async Task<bool> IsKeyMissingAsync(ClusterView view, CancellationToken cancellation)
    {
        if (view.Spec.Backup?.EncryptionKeySecret is not { Name: var name })
            return false;
        var cluster = ObjectKey.Of(view.Cluster);
        if (
            keys.TryGetValue(cluster, out var seen)
            && seen.Name == name
            && (view.ObservedAt - seen.At).Duration() < CheckInterval
        )
            return false;
        var response = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
        if (response.Error is { NotFound: true })
            return true;
        keys[cluster] = (name, view.ObservedAt);
        return false;
    }
}
