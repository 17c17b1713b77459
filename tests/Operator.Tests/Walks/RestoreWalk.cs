using System.Globalization;
using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Creates random StoreRestores while operators crash at random writes. A restore may receive a correct confirmation,
/// an incorrect one, or none. It may also be modified, canceled or deleted, overlap with another restore, or refer
/// to missing backups. Meanwhile, the cluster is scaled, paused, misconfigured, deleted and recreated.
/// <see cref="SafetyChecker"/> verifies that members from before and after a restore never serve at the same time. It
/// also verifies that the old volumes are kept until the restored cluster is bootstrapped. An idle operator must not
/// write, and every unfinished restore must report a reason. Once all faults are repaired, the cluster must be healthy.
/// </summary>
sealed class RestoreWalk : IWalk
{
    static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(90);
    static readonly string[] Buckets = ["first", "second"];

    readonly Random random;
    readonly Simulation simulation;
    readonly List<string> log = [];

    /// <summary>Every confirmation that was given, with the UID of its StoreRestore.</summary>
    readonly HashSet<(string Uid, string Confirmation)> confirmed = [];
    readonly Dictionary<string, int> replacedIncarnations = new(StringComparer.Ordinal);

    /// <summary>The UIDs of the StoreRestores that were already confirmed when their cluster was deleted.</summary>
    readonly HashSet<string> orphaned = new(StringComparer.Ordinal);

    /// <summary>The names of the PVCs that a deleted cluster left behind.</summary>
    readonly HashSet<string> retainedClaims = new(StringComparer.Ordinal);
    int createdCount;
    int previousClusters;

    public RestoreWalk(int seed)
    {
        random = new Random(seed);
        var (lagging, operators) = (random.Next(2) == 0, random.Next(3) == 0 ? 2 : 1);
        simulation = new Simulation(
            seed,
            lagging ? WatchMode.Lagging : WatchMode.Immediate,
            operators,
            TimeSpan.FromMilliseconds(400)
        );
        Log(
            $"seed {seed}: {operators} operator{(operators > 1 ? "s that both act as leader" : "")},"
                + $" {(lagging ? "lagging" : "immediate")} watches"
        );
        foreach (var bucket in Buckets)
            simulation.Store.Backups.Buckets.Add(bucket);
        Apply(HealthySpec);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    public string History => string.Join('\n', log);

    public int Steps { get; private set; }

    public int Restored => simulation.Store.Groups.Count(group => group.RestoredFrom is not null);

    StoreCluster Cluster => simulation.Cluster(Scenario.Cluster);

    List<StoreRestore> Restores =>
        [
            .. simulation
                .Table.List("storerestores")
                .Select(item => KubernetesJson.Deserialize<StoreRestore>(item.ToJsonString())),
        ];

    static StoreClusterSpec HealthySpec => Scenario.BackedUp(Scenario.Spec(3), Buckets[0]);

    public void Run(int steps)
    {
        for (; Steps < steps; Steps++)
        {
            for (var acts = 1 + random.Next(3); acts > 0; acts--)
            {
                Act();
                Crash();
                simulation.Run(TimeSpan.FromSeconds(random.Next(30)));
            }

            WaitUntilIdle();
            // A restore that was paused or waiting may fail once it resumes, so repeat until nothing needs repair.
            for (var again = true; again; )
            {
                again = RepairAll();
                WaitUntilIdle();
            }

            AssertHealthy();
        }

        foreach (var restore in Restores.Where(restore => restore.Status is not { IsFinished: true }))
            simulation.Delete("storerestores", restore.Metadata.Name);
        var writes = simulation.Writes.Writes.Count;
        Assert.True(
            simulation.RunUntilIdle(TimeSpan.FromMinutes(20), TimeSpan.FromMinutes(21)),
            $"writes while idle: {string.Join(", ", simulation.Writes.Writes.Skip(writes))}"
        );
    }

    public void Dispose() => simulation.Dispose();

    void Act()
    {
        switch (random.Next(18))
        {
            case 0 or 1 or 2 or 3:
                CreateRestore();
                break;
            case 4 or 5 or 6:
                ActOnRandomRestore("is confirmed", Confirm);
                break;
            case 7:
                ActOnRandomRestore("is deleted", restore => simulation.Delete("storerestores", restore.Metadata.Name));
                break;
            case 8:
                ActOnRandomRestore("is changed", Change);
                break;
            case 9:
                Apply(Cluster.Spec with { Replicas = 1 + 2 * random.Next(3) });
                break;
            case 10:
                Apply(Cluster.Spec with { Paused = !Cluster.Spec.Paused });
                break;
            case 11:
                Apply(
                    Cluster.Spec with
                    {
                        Backup =
                            random.Next(3) == 0 ? null : Scenario.BackedUp(HealthySpec, Buckets[random.Next(2)]).Backup,
                    }
                );
                break;
            case 12:
                Apply(
                    Cluster.Spec with
                    {
                        Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } },
                    }
                );
                break;
            case 13:
                DeleteBucket(Buckets[random.Next(2)]);
                break;
            case 14:
                RecreateCluster();
                break;
            case 15:
                KillPod();
                break;
            case 16 or 17:
                var request = random.Next(3) == 0 ? StoreRestoreSpec.IfUnused : StoreRestoreSpec.DiscardWrites;
                ActOnRandomRestore($"is canceled: {request}", restore =>
                    simulation.Cancel(restore.Metadata.Name, request)
                );
                break;
        }
    }

    void Crash()
    {
        if (random.Next(2) == 0)
            return;
        var crash = (simulation.Writes.Writes.Count + random.Next(12), random.Next(2) == 0);
        simulation.Writes.CrashAt = crash;
        Log($"an operator crashes {(crash.Item2 ? "before" : "after")} write {crash.Item1}");
    }

    void Apply(StoreClusterSpec spec)
    {
        Log(
            $"{spec.Replicas} members{(spec.Paused ? ", paused" : "")}, backups"
                + $" {spec.Backup?.Target?.S3?.Bucket ?? "off"}{(spec.Auth is null ? "" : ", misconfigured")}"
        );
        simulation.Apply(Scenario.Cluster, spec);
    }

    void CreateRestore()
    {
        var name = $"restore-{++createdCount}";
        if (random.Next(6) == 0)
            simulation.Backup($"backup-{createdCount}", Scenario.Cluster);
        var spec = WithRandomSource(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = random.Next(12) == 0 ? "payments" : Scenario.Cluster },
                SafetyBackup = SafetyBackupModes[random.Next(SafetyBackupModes.Length)],
                Confirm = random.Next(2) == 0 ? null : RandomConfirmation(),
            }
        );
        Log($"{name} is created: {Text(spec)}");
        simulation.Restore(name, spec);
        RecordConfirmation(name);
    }

    static readonly string[] SafetyBackupModes =
    [
        StoreRestoreSpec.Required,
        StoreRestoreSpec.IfPossible,
        StoreRestoreSpec.None,
    ];

    StoreRestoreSpec WithRandomSource(StoreRestoreSpec spec) =>
        random.Next(10) switch
        {
            0 => spec with { From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "missing" } } },
            1 or 2 => spec with
            {
                From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = Buckets[random.Next(2)] } },
            },
            3 => spec with { BackupRef = new() { Name = $"backup-{createdCount}" } },
            4 => spec with
            {
                Time = $"{simulation.Now.UtcDateTime.AddSeconds(random.Next(-900, 90)):yyyy-MM-ddTHH:mm:ssZ}",
            },
            5 => spec with { Revision = random.Next(1, 20000) },
            _ => spec,
        };

    /// <summary>Returns a confirmation value, which is usually the correct one.</summary>
    string RandomConfirmation() =>
        $"{Scenario.Cluster}@incarnation="
        + $"{(Cluster.Status?.Incarnation ?? 1) + (random.Next(4) == 0 ? random.Next(-1, 2) : 0)}";

    void Confirm(StoreRestore restore)
    {
        simulation.Confirm(restore.Metadata.Name, RandomConfirmation());
        RecordConfirmation(restore.Metadata.Name);
    }

    /// <summary>
    /// Modifies the spec of a StoreRestore. Admission rejects this, but the confirmed plan must stay in effect even if
    /// admission is bypassed.
    /// </summary>
    void Change(StoreRestore restore)
    {
        var changed = (JsonObject)
            simulation.Table.Get("storerestores", Simulation.Key(restore.Metadata.Name))!.DeepClone();
        var spec = WithRandomSource(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = random.Next(6) == 0 ? "payments" : Scenario.Cluster },
                SafetyBackup = SafetyBackupModes[random.Next(SafetyBackupModes.Length)],
                Confirm = restore.Spec.Confirm,
            }
        );
        Log(Text(spec));
        changed["spec"] = JsonNode.Parse(KubernetesJson.Serialize(spec));
        simulation.Table.Put("storerestores", changed);
        RecordConfirmation(restore.Metadata.Name);
    }

    void RecordConfirmation(string name)
    {
        var restore = simulation.Restore(name);
        if (restore.Spec.Confirm is { } confirmation)
            confirmed.Add((restore.Metadata.Uid, confirmation));
    }

    void ActOnRandomRestore(string description, Action<StoreRestore> act)
    {
        var existing = Restores;
        if (existing.Count == 0)
            return;
        var restore = existing[random.Next(existing.Count)];
        Log($"{restore.Metadata.Name} ({restore.Status?.Phase ?? "new"}) {description}");
        act(restore);
    }

    void DeleteBucket(string bucket)
    {
        var isLater = simulation.Now.Second % 2 == 0;
        Log($"bucket {bucket} is deleted{(isLater ? " after its next check" : "")}");
        if (isLater)
            simulation.Store.Backups.DeletedAfterCheck.Add(bucket);
        else
            simulation.Store.Backups.Buckets.Remove(bucket);
    }

    /// <summary>
    /// Recreates the StoreCluster with the same name. Confirmations for the deleted cluster must not apply to the new
    /// cluster.
    /// </summary>
    void RecreateCluster()
    {
        orphaned.UnionWith(
            Restores
                .Where(restore => restore.Spec is { Cluster: Scenario.Cluster, Confirm: not null })
                .Select(restore => restore.Metadata.Uid)
        );
        retainedClaims.UnionWith(
            simulation.Table.List("persistentvolumeclaims").Select(claim => ObjectTable.KeyOf(claim).Name)
        );
        Log(
            $"kubectl delete storecluster {Scenario.Cluster}, then recreated; retained PVCs:"
                + $" {string.Join(", ", retainedClaims)}"
        );
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Safety.RecordDeletion();
        previousClusters = simulation.Store.Groups.Count;
        if (random.Next(2) == 0)
            simulation.Run(TimeSpan.FromSeconds(random.Next(30)));
        simulation.Apply(Scenario.Cluster, HealthySpec);
    }

    void KillPod()
    {
        var pods = simulation.Table.List("pods");
        if (pods.Count == 0)
            return;
        var name = ObjectTable.KeyOf(pods[random.Next(pods.Count)]).Name;
        Log($"kubectl delete pods {name}");
        simulation.Safety.RecordDisruption();
        simulation.Delete("pods", name);
    }

    void WaitUntilIdle()
    {
        var (began, before) = (simulation.Now, simulation.Writes.Writes.Count);
        Assert.True(
            simulation.RunUntilIdle(IdlePeriod, TimeSpan.FromHours(3), IsPeriodicUpdate),
            $"not idle after {simulation.Writes.Writes.Count - before} writes: {Describe()}"
        );
        simulation.Writes.CrashAt = null;
        var phases = Restores.Select(restore => $"{restore.Metadata.Name} {restore.Status?.Phase}");
        Log(
            string.Create(
                CultureInfo.InvariantCulture,
                $"idle after {(simulation.Now - began).TotalSeconds:0} s and {simulation.Writes.Writes.Count - before}"
                    + $" writes: {string.Join(", ", phases)}"
            )
        );
        foreach (var restore in Restores)
            AssertFinishedOrBlocked(restore);
        foreach (var group in simulation.Store.Groups.Where(group => replacedIncarnations.ContainsKey(group.Token)))
            Assert.True(
                confirmed.Contains(
                    (group.Token, $"{Scenario.Cluster}@incarnation={replacedIncarnations[group.Token]}")
                ),
                $"restore {group.Token} ran without confirmation"
            );
        Assert.All(simulation.Store.Groups.Skip(previousClusters), group =>
            Assert.False(
                orphaned.Contains(group.Token),
                $"restore {group.Token} was confirmed for a deleted StoreCluster but ran on another one"
            )
        );
    }

    /// <summary>
    /// Returns whether a write is a periodic status update. While a StoreRestore awaits confirmation, its status
    /// reports the potential data loss every 30 seconds.
    /// </summary>
    bool IsPeriodicUpdate(string write) =>
        Restores.Any(restore =>
            restore.Status?.Phase == StoreRestoreStatus.AwaitingConfirmation
            && write.EndsWith($"storerestores/{restore.Metadata.Name}/status", StringComparison.Ordinal)
        );

    /// <summary>Asserts that a StoreRestore has finished or reports what blocks it.</summary>
    void AssertFinishedOrBlocked(StoreRestore restore)
    {
        Assert.True(restore.Status?.Phase is not null, $"{restore.Metadata.Name} was never reconciled: {Describe()}");
        if (restore.Status!.IncarnationAfter is { } next)
            replacedIncarnations[restore.Metadata.Uid] = next - 1;
        var message = restore.Status.Message ?? "";
        Assert.True(message.Length > 0, $"{restore.Metadata.Name} is {restore.Status.Phase} but has no message");
        Assert.False(
            message.StartsWith("waiting for the operator to start", StringComparison.Ordinal),
            $"{restore.Metadata.Name} is {restore.Status.Phase} but does not report what blocks it:"
                + $" {message}\n{Describe()}"
        );
    }

    /// <summary>Repairs all faults, as a user would after reading the status.</summary>
    /// <returns>Whether a repair may have caused further changes.</returns>
    bool RepairAll()
    {
        var before = Text(Cluster.Spec);
        var wasBucketMissing = !simulation.Store.Backups.Buckets.IsSupersetOf(Buckets);
        simulation.Store.Backups.Buckets.UnionWith(Buckets);
        simulation.Store.Backups.DeletedAfterCheck.Clear();
        var failing = Restores
            .Where(restore =>
                restore.Status is { Phase: StoreRestoreStatus.Restoring }
                && Cluster.Status?.BootstrappedAt is null
                && restore.Status.Source?.From?.S3?.Bucket is "missing" or "second"
            )
            .ToList();
        foreach (var restore in failing)
        {
            Log($"{restore.Metadata.Name} finds no backup and is replaced by a new StoreRestore");
            simulation.Delete("storerestores", restore.Metadata.Name);
        }

        // A deleted StoreRestore is replaced at once, so that the new one races with the return to the old volumes.
        var waiting =
            failing.Count > 0
            || (
                Cluster.Status is { BootstrappedAt: null, InPlaceRestore: not null }
                && !Restores.Any(restore => restore.Status is { IsInProgress: true })
            );
        if (waiting)
        {
            var name = $"restore-{++createdCount}";
            simulation.Restore(
                name,
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = Scenario.Cluster },
                    From = HealthySpec.Backup!.Target,
                    Confirm = RestoreRun.ConfirmationFor(Cluster),
                }
            );
            RecordConfirmation(name);
        }

        Apply(HealthySpec);
        // The kubelet retries a failed restore with a backoff of up to five minutes, during which the operator is idle.
        if (!waiting)
            simulation.RunUntil(
                () => simulation.ReasonOf(Scenario.Cluster) != Reason.RestoreFailed,
                TimeSpan.FromMinutes(10),
                Describe
            );
        return waiting || wasBucketMissing || Text(Cluster.Spec) != before;
    }

    /// <summary>Asserts that the cluster is serving and has exactly the PVCs that it needs.</summary>
    void AssertHealthy()
    {
        Assert.True(
            simulation.IsSettled(Scenario.Cluster)
                && simulation.HasCondition(Scenario.Cluster, ConditionTypes.BackupReady, "True"),
            $"the cluster did not recover: {Describe()}"
        );
        foreach (var restore in Restores.Where(restore => restore.Status is { IsInProgress: true }))
            Assert.Fail(
                $"{restore.Metadata.Name} is {restore.Status!.Phase} although the cluster is healthy:"
                    + $" {restore.Status.Message}\n{Describe()}"
            );
        var wanted = Cluster.Status!.Members!.Select(member => $"data-{member.Name}-0").ToList();
        bool IsRetired(string claim) =>
            MemberName.FromClaimName(Scenario.Cluster, claim)?.Number <= Cluster.Status.InPlaceRestore?.RetiredThrough
            || (Cluster.Status.CanceledRestore is not null && TokenOf(claim) != Cluster.Status.ClusterToken);
        var volumes = simulation
            .Table.List("persistentvolumeclaims")
            .Select(claim => ObjectTable.KeyOf(claim).Name)
            .Where(name => !(retainedClaims.Contains(name) || IsRetired(name)) || wanted.Contains(name))
            .ToList();
        Assert.True(
            wanted.Order(StringComparer.Ordinal).SequenceEqual(volumes.Order(StringComparer.Ordinal)),
            $"unexpected PVCs {string.Join(", ", volumes)}: {Describe()}"
        );
        var used = Assert.Single(simulation.Safety.ActiveGroups);
        if (Cluster.Status.InPlaceRestore is { } done)
            Assert.Equal((done.Uid, true), (used.Token, used.RestoredFrom is not null));
    }

    string? TokenOf(string claim) =>
        (string?)
            simulation.Table.Get("persistentvolumeclaims", Simulation.Key(claim))!["metadata"]!["annotations"]?[
                Annotations.ClusterToken
            ];

    string Describe()
    {
        var restores = Restores.Select(restore =>
            $"{restore.Metadata.Name}: {restore.Status?.Phase}: {restore.Status?.Message}"
        );
        return $"{string.Join('\n', restores)}\n{simulation.Describe(Scenario.Cluster)}";
    }

    static string Text(object spec) => KubernetesJson.Serialize(spec);

    void Log(string description) => log.Add(string.Create(CultureInfo.InvariantCulture, $"{Steps}: {description}"));
}
