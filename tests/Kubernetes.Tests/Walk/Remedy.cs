using System.Text.Json;

namespace Kubernetes.Tests;

/// <summary>The documented action for a reason, which is taken only if the cluster reports that reason.</summary>
/// <param name="Action">The description of the action in the log.</param>
sealed record Remedy(string Cluster, string Condition, string Reason, string Action, Func<Task> ApplyAsync)
{
    public bool IsDue(string cluster, JsonElement status) =>
        cluster == Cluster && StoreClusterFixture.Reason(status, Condition) == Reason;

    public static Remedy RebuildFromSurvivor(WalkDeployment stores, string cluster) =>
        new(cluster, "Ready", "QuorumLost", "rebuild it from the surviving member", async () =>
        {
            await stores.UntilAsync(cluster, "a survivor", status =>
                status.TryGetProperty("survivors", out var survivors) && survivors.GetArrayLength() > 0
            );
            await stores.RestoreAsync(cluster, "--from-member=Best");
        });

    public static Remedy RestoreLatestBackup(WalkDeployment stores, string cluster) =>
        new(cluster, "Ready", "QuorumLost", "restore the latest backup", () =>
            stores.RestoreAsync(cluster, "--safety-backup=None")
        );

    public static Remedy RejoinStandby(WalkDeployment stores) =>
        new(stores.Standby, "Ready", "Diverged", "let it rejoin", async () =>
        {
            var replication = (await stores.StatusAsync(stores.Standby)).GetProperty("replication");
            var revision = replication.GetProperty("revision").GetInt64();
            await stores.PatchAsync(stores.Standby, $"replication: {{rejoin: {{revision: {revision}}}}}");
        });

    public static Remedy RecreateSecret(WalkDeployment stores, string secret, string condition, string reason) =>
        new(stores.Primary, condition, reason, $"recreate Secret {secret}", () =>
            Kubectl.ApplyAsync(stores.Manifests.Secret(secret))
        );

    public static Remedy ConfirmCARotation(WalkDeployment stores, string cluster) =>
        new(cluster, "CertificatesReady", "CARotationPending", "confirm the rotation", async () =>
        {
            var rotation = (await stores.StatusAsync(cluster)).GetProperty("tls").GetProperty("clientCARotation");
            var annotation = $"storecluster.io/confirm-ca-rotation={rotation.GetProperty("replaces").GetString()}";
            await stores.KubectlAsync("annotate", "storecluster", cluster, "--overwrite", annotation);
        });

    public static Remedy DeleteOnePod(WalkDeployment stores, string cluster) =>
        new(cluster, "AuthReady", "LockedOut", "delete one member's pod", async () =>
            await stores.KubectlAsync("delete", "pod", $"{(await stores.MembersAsync(cluster))[0]}-0")
        );
}
