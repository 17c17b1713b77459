using static Kubernetes.Tests.WalkDeployment;
using static Kubernetes.Tests.WalkManifests;

namespace Kubernetes.Tests;

/// <summary>Lost Secrets. The operator must recreate its own, and report those of the user.</summary>
static class SecretSteps
{
    public static async Task LoseCertificatesAsync(RandomWalk walk)
    {
        var cluster = walk.Pick(Clusters);
        var members = await walk.Stores.MembersAsync(cluster);
        string[] secrets =
        [
            $"{cluster}-operator-tls",
            $"{cluster}-client-tls",
            .. members.Select(member => $"{member}-server-tls"),
            .. members.Select(member => $"{member}-peer-tls"),
        ];
        await DeleteUntilRecreatedAsync(walk, secrets);
    }

    /// <summary>The operator recovers a CA without its private key, and therefore rotates it.</summary>
    public static async Task LosePeerCAAsync(RandomWalk walk)
    {
        await DeleteAsync(walk, $"{East}-peer-ca");
        await walk.Stores.UntilReasonAsync(East, "CertificatesReady", "CARotating");
    }

    public static async Task LoseClientCAAsync(RandomWalk walk)
    {
        var cluster = walk.Pick(Clusters);
        await DeleteAsync(walk, $"{cluster}-client-ca");
        await walk.Stores.UntilReasonAsync(cluster, "CertificatesReady", "CARotationPending");
        await walk.ExpectAlertAsync("StoreCARotationPending", cluster);
        await walk.SettleAsync(Remedy.ConfirmCARotation(walk.Stores, cluster));
    }

    public static Task LoseOperatorLoginAsync(RandomWalk walk) =>
        DeleteUntilRecreatedAsync(walk, $"{walk.Stores.Primary}-operator-login");

    public static async Task LoseAgentLoginAsync(RandomWalk walk)
    {
        await DeleteUntilRecreatedAsync(walk, $"{walk.Stores.Primary}-agent-login");
        await walk.SettleAsync();
        await walk.Stores.BackUpAsync(walk.Stores.Primary);
    }

    /// <summary>The operator is restarted, because it would otherwise recover with its current session.</summary>
    public static async Task LoseAllPasswordsAsync(RandomWalk walk)
    {
        var stores = walk.Stores;
        await stores.PatchAsync(Annex, "paused: true");
        await stores.UntilReasonAsync(Annex, "Ready", "Paused");
        await DeleteAsync(walk, $"{Annex}-operator-login");
        stores.Manifests.ReplacePassword(AnnexRootSecret);
        await Kubectl.ApplyAsync(stores.Manifests.Secret(AnnexRootSecret));
        await StoreClusterFixture.KillOperatorAsync();
        await stores.PatchAsync(Annex, "paused: false");
        await stores.UntilReasonAsync(Annex, "AuthReady", "LockedOut");
        await walk.ExpectAlertAsync("StoreClusterStalled", Annex);
        await walk.SettleAsync(Remedy.DeleteOnePod(stores, Annex));
    }

    public static Task LoseTenantCAAsync(RandomWalk walk)
    {
        var tenant = walk.Pick(Tenants);
        var stores = walk.Stores;
        return DeleteUntilRecreatedAsync(walk, $"{stores.ClusterOf(tenant)}-tenant-ca.{stores.Namespace}.{tenant}");
    }

    public static Task LoseTenantCredentialsAsync(RandomWalk walk) =>
        DeleteUntilRecreatedAsync(walk, walk.Pick(Tenants));

    public static async Task LoseRootSecretAsync(RandomWalk walk)
    {
        await DeleteAsync(walk, RootSecret);
        await walk.ExpectAlertAsync("StoreClusterStalled", walk.Stores.Primary);
        await walk.SettleAsync(Remedy.RecreateSecret(walk.Stores, RootSecret, "AuthReady", "RootSecretMissing"));
    }

    public static async Task LoseBackupKeyAsync(RandomWalk walk)
    {
        await DeleteAsync(walk, BackupSecret);
        await walk.ExpectAlertAsync("StoreBackupTooOld", walk.Stores.Primary);
        await walk.SettleAsync(Remedy.RecreateSecret(walk.Stores, BackupSecret, "BackupReady", "SecretMissing"));
    }

    /// <summary>Does not wait for the deletion, because the operator may recreate a Secret at once.</summary>
    static async Task DeleteAsync(RandomWalk walk, params string[] secrets)
    {
        walk.Log($"  deleting {string.Join(", ", secrets)}");
        await walk.Stores.KubectlAsync(["delete", "secret", .. secrets, "--wait=false"]);
    }

    static async Task DeleteUntilRecreatedAsync(RandomWalk walk, params string[] secrets)
    {
        await DeleteAsync(walk, secrets);
        foreach (var secret in secrets)
            await walk.Stores.KubectlAsync("wait", "--for=create", $"secret/{secret}", "--timeout=100s");
    }
}
