using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Checks every operator write against the safety rules. No write may cause quorum loss. A PVC may be deleted only
/// after its member and pod are gone, and only while a majority of the other members serves the data. A new cluster
/// must not be bootstrapped while earlier data exists, unless the user requested it.
/// Once the status shows that a StoreRestore has replaced a cluster, these rules no longer protect the old cluster.
/// However, a safety backup must have all of its writes, and its volumes must remain until the new cluster is
/// bootstrapped and the user has released them.
/// </summary>
sealed class SafetyChecker(Simulation simulation, TimeProvider time)
{
    /// <summary>The time during which an operator may still be unaware of a member failure.</summary>
    static readonly TimeSpan DetectionDelay = TimeSpan.FromSeconds(20);

    DateTimeOffset lastDisruption = DateTimeOffset.MinValue;
    int checkedGroups;

    public List<string> Violations { get; } = [];

    /// <summary>Records that something other than the operator has just disrupted a member.</summary>
    public void RecordDisruption() => lastDisruption = time.GetUtcNow();

    /// <summary>
    /// Records that the StoreCluster was deleted, so the safety rules no longer protect its remaining members.
    /// </summary>
    public void RecordDeletion()
    {
        foreach (var group in simulation.Store.Groups)
            group.IsDeleted = true;
    }

    /// <summary>The clusters that are in use.</summary>
    public IEnumerable<StoreGroup> ActiveGroups => simulation.Store.Groups.Where(group => !IsAbandoned(group));

    /// <summary>
    /// Checks a write before it takes effect, and returns the check to run afterward. See
    /// <see cref="WriteLog.Watcher"/>.
    /// </summary>
    public Action Watch(string write)
    {
        if (write.StartsWith("DELETE persistentvolumeclaims/", StringComparison.Ordinal))
            CheckClaimDeletion(write);
        var before = ActiveGroups.ToDictionary(
            group => group,
            group => (Serving: Serving(group), Voters: group.Voters.Count())
        );
        return () =>
        {
            foreach (var (group, was) in before)
            {
                var (serving, voters) = (Serving(group), group.Voters.Count());
                if (
                    was.Voters > 1
                    && was.Serving > was.Voters / 2
                    && serving <= voters / 2
                    && time.GetUtcNow() - lastDisruption > DetectionDelay
                )
                    Violations.Add(
                        $"{write} caused quorum loss: {was.Serving} of {was.Voters} voters were serving before, and"
                            + $" {serving} of {voters} after"
                    );
            }
        };
    }

    /// <summary>Checks that members of only one incarnation are running.</summary>
    public void CheckIncarnations()
    {
        CheckNewClusters();
        CheckSafetyBackup();
        if (simulation.Store.Groups.Count < 2)
            return;
        CheckRevisionAfterCancel();
        var running = simulation
            .Store.Groups.Where(group => !group.IsDeleted)
            .Select(group => group.Members.Where(IsRunning).Select(member => member.Name).ToList())
            .Where(names => names.Count > 0)
            .ToList();
        if (running.Count > 1)
            Violations.Add(
                $"members of {running.Count} incarnations are running:"
                    + $" {string.Join(" and ", running.Select(names => string.Join(", ", names)))}"
            );
    }

    /// <summary>
    /// Checks the clusters that were bootstrapped since the last call. Also tracks the clusters that resumed after
    /// their StoreCluster was reapplied.
    /// </summary>
    void CheckNewClusters()
    {
        if (simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster)) is not { } cluster)
            return;
        var token = (string?)cluster["status"]?["journal"]?["clusterToken"];
        foreach (var group in simulation.Store.Groups.Where(group => group.IsDeleted && group.Token == token))
            group.IsDeleted = false;
        for (; checkedGroups < simulation.Store.Groups.Count; checkedGroups++)
        {
            var group = simulation.Store.Groups[checkedGroups];
            if (group.Token != token || cluster["spec"]!["bootstrap"] is not null || IsRestored(cluster))
                continue;
            if (FindClaimWithOtherData(group) is { } hidden)
                Violations.Add(
                    $"a new cluster was bootstrapped although {ObjectTable.KeyOf(hidden).Name} contains data"
                );
        }
    }

    /// <summary>Checks that the cluster that a restore has replaced has no writes after the safety backup.</summary>
    void CheckSafetyBackup()
    {
        var cluster = simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster));
        if (
            cluster?["status"]?["journal"]?["inPlaceRestore"] is not { } started
            || simulation.Table.Get("storerestores", Simulation.Key((string)started["name"]!)) is not { } restore
            || (string?)restore["metadata"]!["uid"] != (string?)started["uid"]
            || restore["status"]?["safetyBackup"] is not { } backup
            || (string?)backup["phase"] != StoreBackupStatus.Succeeded
        )
            return;
        var replaced = simulation.Store.Groups.Single(group => $"{group.Id:x}" == (string?)backup["clusterID"]);
        if (replaced.Revision > (long)backup["revision"]!)
            Violations.Add($"revision {replaced.Revision} was acknowledged after safety backup {backup["id"]}");
    }

    /// <summary>Checks that a cluster that has returned to its previous volumes is above the restored one.</summary>
    void CheckRevisionAfterCancel()
    {
        var journal = simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster))?["status"]?["journal"];
        var groups = simulation.Store.Groups;
        if (
            groups.FirstOrDefault(group => group.Token == (string?)journal?["canceledRestore"]?["uid"]) is { } canceled
            && groups.FirstOrDefault(group => group.Token == (string?)journal!["clusterToken"])
                is { Leader: not null } own
            && own.Revision <= canceled.Revision
        )
            Violations.Add($"revision {own.Revision} is served after revision {canceled.Revision}");
    }

    static bool IsRestored(JsonObject cluster) => cluster["status"]?["journal"]?["inPlaceRestore"] is not null;

    /// <summary>
    /// Returns a PVC of this StoreCluster that contains another cluster's data, or <c>null</c> if there is no such PVC.
    /// The PVCs of removed members are ignored.
    /// </summary>
    JsonObject? FindClaimWithOtherData(StoreGroup group) =>
        simulation
            .Table.List("persistentvolumeclaims")
            .FirstOrDefault(claim =>
                ObjectTable.KeyOf(claim).Name.StartsWith($"data-{Scenario.Cluster}-", StringComparison.Ordinal)
                && claim["metadata"]!["deletionTimestamp"] is null
                && claim["metadata"]!["ownerReferences"] is null
                && claim["metadata"]!["annotations"]?[Annotations.Removed] is null
                && simulation.Store.DiskOf((string)claim["metadata"]!["uid"]!).Group is { } other
                && other != group
            );

    static bool IsRunning(GroupMember member) =>
        member.Process is not null && member.Name.StartsWith($"{Scenario.Cluster}-", StringComparison.Ordinal);

    /// <summary>Checks that a PVC is deleted only after its member has been removed and its pod is gone.</summary>
    void CheckClaimDeletion(string write)
    {
        var pod = write["DELETE persistentvolumeclaims/data-".Length..];
        if (simulation.Table.Get("pods", Simulation.Key(pod)) is not null)
            Violations.Add($"{write} while its pod still exists");
        if (
            simulation.Table.Get("persistentvolumeclaims", Simulation.Key($"data-{pod}")) is { } claim
            && simulation.Store.DiskOf((string)claim["metadata"]!["uid"]!).Group is { } group
            && !IsAbandoned(group)
            && (group.Leader is null || !group.HasQuorum)
        )
            Violations.Add($"{write} while its data is not served by a majority of the other members");
        if (
            simulation.Store.Groups.Any(group =>
                IsReplaced(group) && !group.IsDeleted && group.Members.Any(member => $"{member.Name}-0" == pod)
            ) && simulation.Cluster(Scenario.Cluster).Status!.BootstrappedAt is null
        )
            Violations.Add($"{write} before the restored cluster was bootstrapped");
        if (
            simulation.Table.Get("persistentvolumeclaims", Simulation.Key($"data-{pod}"))?["metadata"] is { } volume
            && simulation.Store.DiskOf((string)volume["uid"]!).Group is { } former
            && IsReplaced(former)
            && simulation.Cluster(Scenario.Cluster).Spec.Storage.ReleasedVolumes?.Contains((string)volume["uid"]!)
                != true
        )
            Violations.Add($"{write} although a restore replaced it and the user has not released it");
        if (
            simulation.Store.Groups.Any(group =>
                !IsAbandoned(group) && group.Members.Any(member => $"{member.Name}-0" == pod)
            )
        )
            Violations.Add($"{write} while its member is still in the member list");
    }

    /// <summary>
    /// Returns whether the cluster was deleted, or whether the status shows that a StoreRestore has replaced it.
    /// </summary>
    bool IsAbandoned(StoreGroup group) => group.IsDeleted || IsReplaced(group);

    bool IsReplaced(StoreGroup group) =>
        simulation.Table.Get("storeclusters", Simulation.Key(Scenario.Cluster)) is { } cluster
        && cluster["status"]?["journal"] is { } journal
        && (journal["inPlaceRestore"] ?? journal["canceledRestore"]) is not null
        && (string?)journal["clusterToken"] != group.Token;

    /// <summary>Returns the number of running voters whose pods are not about to terminate.</summary>
    int Serving(StoreGroup group) =>
        group.Voters.Count(voter =>
            voter.Process is { CanReachPeers: true, ServesClients: true }
            && simulation.Table.Get("pods", Simulation.Key($"{voter.Name}-0")) is { } pod
            && pod["metadata"]!["deletionTimestamp"] is null
            && HasOwner(pod)
        );

    /// <summary>
    /// Returns whether the pod's StatefulSet exists. A pod without a StatefulSet is about to be garbage collected.
    /// </summary>
    bool HasOwner(JsonObject pod) =>
        simulation.Table.Get("statefulsets", Simulation.Key(ObjectTable.KeyOf(pod).Name[..^2])) is not null;
}
