using static Kubernetes.Tests.WalkDeployment;

namespace Kubernetes.Tests;

/// <summary>Valid spec changes, and invalid ones that are then corrected.</summary>
static class SpecSteps
{
    public static async Task ScaleAsync(RandomWalk walk)
    {
        foreach (var replicas in new[] { 5, 3 })
        {
            await walk.Stores.PatchAsync(East, $"replicas: {replicas}");
            await walk.Stores.UntilAsync(East, $"{replicas} ready members", status =>
                StoreClusterFixture.IsReadyWith(status, replicas)
            );
        }
    }

    public static Task ChangeOptionAsync(RandomWalk walk) =>
        walk.Stores.PatchAsync(East, "server: {autoCompaction: {retainSeconds: 7200}}");

    /// <summary>The schema accepts an IPv6 address that is not in canonical form, but the operator does not.</summary>
    public static async Task ApplyRejectedSpecAsync(RandomWalk walk)
    {
        var cluster = walk.Pick(Clusters);
        await walk.Stores.PatchAsync(cluster, "tls: {extraSANs: ['0:0:0:0:0:0:0:1']}");
        await walk.Stores.UntilReasonAsync(cluster, "Stalled", "InvalidSpec");
        await walk.ExpectAlertAsync("StoreClusterStalled", cluster);
        await walk.Stores.PatchAsync(cluster, "tls: {extraSANs: null}");
    }

    public static async Task UseMissingImageAsync(RandomWalk walk)
    {
        await walk.Stores.PatchAsync(East, "image: 'localhost/store:none'");
        await walk.Stores.UntilReasonAsync(East, "Ready", "ImagePullFailed");
        await walk.ExpectAlertAsync("StoreClusterStalled", East);
        await walk.Stores.PatchAsync(East, "image: null");
    }

    public static async Task UseMissingSecretAsync(RandomWalk walk)
    {
        await walk.Stores.PatchAsync(East, "backup: {encryptionKeySecretRef: {name: missing}}");
        await walk.Stores.UntilReasonAsync(East, "BackupReady", "SecretMissing");
        await walk.ExpectAlertAsync("StoreBackupTooOld", East);
        await walk.Stores.PatchAsync(
            East,
            $"backup: {{encryptionKeySecretRef: {{name: {WalkManifests.BackupSecret}}}}}"
        );
    }

    public static async Task CrashAgentsAsync(RandomWalk walk)
    {
        const string probe = "{tcpSocket: {port: 9}, initialDelaySeconds: 1, periodSeconds: 1, failureThreshold: 1}";
        const string agent = $"{{name: {PodSteps.Agent}, livenessProbe: {probe}}}";
        await walk.Stores.PatchAsync(East, $"podTemplate: {{spec: {{containers: [{agent}]}}}}");
        // Any rolling update degrades the cluster, so the alert counts only after the update.
        await walk.Stores.UntilAsync(East, "the end of the update", StoreClusterFixture.Ready);
        await walk.Stores.UntilReasonAsync(East, "Degraded", "SidecarNotReady");
        await walk.ExpectAlertAsync("StoreClusterDegraded", East);
        await walk.Stores.PatchAsync(East, "podTemplate: null");
    }
}
