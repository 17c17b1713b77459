namespace Kubernetes.Tests;

/// <summary>The steps of a walk.</summary>
static class WalkSteps
{
    /// <summary>Each row is a kind of step. Slow steps are variants of a row, so that a seed fits a shard.</summary>
    static readonly WalkStep[][] Kinds =
    [
        [new("scale out and in", SpecSteps.ScaleAsync)],
        [new("change an option", SpecSteps.ChangeOptionAsync)],
        [new("apply a spec that the operator rejects", SpecSteps.ApplyRejectedSpecAsync)],
        [
            new("use an image that cannot be pulled", SpecSteps.UseMissingImageAsync),
            new("refer to a missing Secret", SpecSteps.UseMissingSecretAsync),
            new("make the agents crash repeatedly", SpecSteps.CrashAgentsAsync),
        ],
        [new("kill the agents", PodSteps.KillAgentsAsync)],
        [new("lose a pod", PodSteps.LosePodAsync)],
        [new("lose one volume", DataSteps.LoseOneVolumeAsync)],
        [
            new("lose a majority of the volumes", DataSteps.LoseMajorityAsync),
            new("lose all volumes of the primary", DataSteps.LoseAllVolumesAsync),
        ],
        [new("restore a backup", DataSteps.RestoreAsync)],
        [
            new("lose the certificates", SecretSteps.LoseCertificatesAsync),
            new("lose the peer CA", SecretSteps.LosePeerCAAsync),
            new("lose the client CA", SecretSteps.LoseClientCAAsync),
        ],
        [
            new("lose the operator's login", SecretSteps.LoseOperatorLoginAsync),
            new("lose the agents' login", SecretSteps.LoseAgentLoginAsync),
            new("lose the operator's login and the root password", SecretSteps.LoseAllPasswordsAsync),
        ],
        [new("lose a tenant's CA", SecretSteps.LoseTenantCAAsync)],
        [new("lose a tenant's credentials", SecretSteps.LoseTenantCredentialsAsync)],
        [
            new("lose the root Secret", SecretSteps.LoseRootSecretAsync),
            new("lose the backup key", SecretSteps.LoseBackupKeyAsync),
        ],
        // The tenant moves away and back.
        [new("move a tenant", walk => walk.Stores.MoveTenantAsync())],
        [new("move a tenant", walk => walk.Stores.MoveTenantAsync())],
        [new("switch over", walk => walk.Stores.SwitchOverAsync())],
    ];

    /// <summary>Returns one step of each kind, in random order. Consecutive seeds take the variants in turn.</summary>
    public static IReadOnlyList<WalkStep> Choose(int seed, Random random)
    {
        var steps = Kinds.Select(variants => variants[seed % variants.Length]).ToArray();
        random.Shuffle(steps);
        return steps;
    }
}
