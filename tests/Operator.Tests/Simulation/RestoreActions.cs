using System.Text.Json.Nodes;
using Operator.Api;

namespace Operator.Tests;

/// <summary>The actions with which simulations follow an in-place restore and release its volumes.</summary>
static class RestoreActions
{
    extension(Simulation simulation)
    {
        public List<string> ClaimNames =>
            [.. simulation.Table.List("persistentvolumeclaims").Select(claim => ObjectTable.KeyOf(claim).Name)];

        /// <summary>Sets spec.storage.releasedVolumes to the UIDs of the named PVCs.</summary>
        public void ReleaseVolumes(string cluster, params string[] claims)
        {
            var uids = claims.Select(claim =>
                (string)simulation.Table.Get("persistentvolumeclaims", Simulation.Key(claim))!["metadata"]!["uid"]!
            );
            var spec = simulation.Cluster(cluster).Spec;
            simulation.Apply(cluster, spec with { Storage = spec.Storage with { ReleasedVolumes = [.. uids] } });
        }

        /// <summary>Sets or removes spec.cancel of a StoreRestore.</summary>
        public void Cancel(string restore, string? request)
        {
            var changed = (JsonObject)simulation.Table.Get("storerestores", Simulation.Key(restore))!.DeepClone();
            changed["spec"]!.AsObject().Remove("cancel");
            if (request is not null)
                changed["spec"]!["cancel"] = request;
            simulation.Table.Put("storerestores", changed);
        }

        /// <summary>Fills the quota once a restore has begun, and runs until the restore reports that.</summary>
        public void RunUntilStuckOnQuota(string restore)
        {
            simulation.RunUntil(
                () => simulation.Cluster(Scenario.Cluster).Status!.InPlaceRestore?.Name == restore,
                TimeSpan.FromMinutes(5),
                () => $"{simulation.Restore(restore).Status}"
            );
            simulation.Table.MaxClaims = simulation.ClaimNames.Count;
            simulation.RunUntil(
                () => simulation.Restore(restore).Status!.Message!.Contains("exceeded quota", StringComparison.Ordinal),
                TimeSpan.FromMinutes(5),
                () => $"{simulation.Restore(restore).Status}"
            );
        }

        /// <summary>Runs until a restore waits for a final safety backup that the agents never take.</summary>
        public void RunUntilQuiescedWithStuckAgents(string restore)
        {
            simulation.RunUntilRestore(restore, StoreRestoreStatus.Restoring);
            simulation.Store.Backups.Stuck = true;
            simulation.RunUntil(
                () => simulation.Restore(restore).Status!.SafetyBackup?.Phase == StoreBackupStatus.Running,
                TimeSpan.FromMinutes(5),
                () => $"{simulation.Restore(restore).Status}"
            );
        }
    }
}
