using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Cli.Platform;

namespace Operator.Cli.Commands;

/// <summary>Lists retained PVCs in spec.storage.releasedVolumes, and waits for their deletion.</summary>
static class ReleaseVolumesCommand
{
    /// <summary>The CRD's limit for the list. Further PVCs need another run.</summary>
    const int MaxReleased = 64;

    public static readonly Argument<string[]> Claims = new("PVC")
    {
        Description = "PVCs to delete. Defaults to all that status.retainedVolumes lists",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var name = $"StoreCluster {cluster.Namespace()}/{cluster.Name()}";
        var volumes = Select(cluster, run.Parsed.GetValue(Claims) ?? []);
        if (volumes.Count == 0)
        {
            Terminal.Print($"{name} has no retained volumes.");
            return;
        }

        await run.ConfirmAsync([
            $"These PVCs of {name} will be deleted with their data:",
            .. volumes.Select(volume => $"  {volume.ClaimName}: {volume.Message}"),
        ]);
        var uids = volumes.Select(volume => volume.Uid).ToList();
        var released = new JsonArray([.. uids.Select(uid => (JsonNode?)uid)]);
        await run.Kubectl.SetSpecAsync(cluster, "storage", new JsonObject { ["releasedVolumes"] = released });
        await OperationProgress.FollowAsync(run, cluster, "releasing volumes", now =>
            RetainedBy(now).Any(volume => uids.Contains(volume.Uid))
                ? new(Done: false, "the PVCs are deleted once the cluster has a quorum", now.Status!.Conditions)
                : new(Done: true, $"Deleted {string.Join(", ", volumes.Select(volume => volume.ClaimName))}.")
        );
    }

    static List<RetainedVolumeStatus> Select(StoreCluster cluster, string[] names)
    {
        var retained = RetainedBy(cluster);
        if (names.Except(retained.Select(volume => volume.ClaimName)).FirstOrDefault() is { } unknown)
            throw new PluginException(
                $"{unknown} is not in status.retainedVolumes of StoreCluster {cluster.Name()}. Nothing was changed"
            );
        if (retained.Any(volume => volume.Uid is null))
            throw new PluginException("the operator is too old to release volumes; upgrade it and its CRDs");
        return [.. retained.Where(volume => names.Length == 0 || names.Contains(volume.ClaimName)).Take(MaxReleased)];
    }

    static IReadOnlyList<RetainedVolumeStatus> RetainedBy(StoreCluster cluster) =>
        cluster.Status?.RetainedVolumes ?? [];
}
