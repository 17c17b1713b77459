using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Rollout;
using Operator.Core.Storage;
using Operator.Core.Tls;
using Operator.Core.Upgrade;
using Operator.Core.Workload;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Applies a random sequence of valid and invalid spec changes to a cluster, in the style of Acto (SOSP 2023), while
/// operators crash, watches lag, pods are deleted and disks are lost. After each change, the cluster must converge to
/// the state of a new cluster with the same spec.
/// </summary>
sealed class SpecWalk : IWalk
{
    /// <summary>The tag of an image that cannot be pulled.</summary>
    public const string MissingTag = "typo";

    /// <summary>
    /// The time without writes after which the operator is considered idle. This period exceeds every operator delay
    /// that is not reported in the status.
    /// </summary>
    static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(90);

    /// <summary>
    /// The longest CA overlap period, in seconds, for which the test waits until the rotation completes.
    /// </summary>
    const int OverlapSeconds = 600;

    readonly Random random;
    readonly Simulation simulation;
    readonly SpecChanges changes;
    readonly ExternalCertificates externalCertificates;
    readonly List<string> log = [];
    readonly List<JsonObject> previousSpecs = [];
    JsonObject? spec;
    bool nodeLost;

    /// <summary>
    /// Whether the StoreCluster was deleted but its volumes remain. In that case, the next StoreCluster must reuse the
    /// existing data.
    /// </summary>
    bool volumesLeft;

    /// <summary>Whether the cluster has been deleted, and has not been seen with a quorum since.</summary>
    bool isStopped;

    /// <summary>Whether the walk has deleted one of two voters, and the quorum has not returned since.</summary>
    bool hasStoppedQuorum;

    public SpecWalk(int seed)
    {
        random = new Random(seed);
        var (lagging, operators) = (random.Next(2) == 0, random.Next(3) == 0 ? 2 : 1);
        simulation = new Simulation(
            seed,
            lagging ? WatchMode.Lagging : WatchMode.Immediate,
            operators,
            TimeSpan.FromMilliseconds(400)
        );
        changes = new SpecChanges(random);
        externalCertificates = new ExternalCertificates(simulation, random);
        Log(
            $"seed {seed}: {operators} operator{(operators > 1 ? "s that both act as leader" : "")},"
                + $" {(lagging ? "lagging" : "immediate")} watches"
        );
        Prepare(simulation);
        externalCertificates.Initialize();
        if (externalCertificates.ActiveFault is { } fault)
            Log(fault.Description);
    }

    /// <summary>Registers the missing image that a spec may refer to.</summary>
    public static void Prepare(Simulation simulation)
    {
        simulation.Kubernetes.MissingImages.Add($"localhost/store:{MissingTag}");
        simulation.Store.Backups.ListsAnyBucket = true;
    }

    /// <summary>The log of all actions, for the failure message.</summary>
    public string History => string.Join('\n', log);

    public int Steps { get; private set; }

    public int Rejected { get; private set; }

    public void Run(int steps)
    {
        for (; Steps < steps; Steps++)
        {
            if (
                spec is not null
                && random.Next(3) == 0
                && externalCertificates.ActiveFault is null
                && externalCertificates.InjectFault(CurrentSpec()) is { } error
            )
                Log(error);
            ApplyNextChange();
            Disrupt();
            WaitAndVerify();
            RepairCertificates();
            FailDiskOrNode();
        }

        // The operator must write nothing over a long idle period, even if the StoreCluster was deleted.
        var longest = TimeSpan.FromMinutes(30);
        var (writes, quiet) = (simulation.Writes.Writes.Count, spec is null ? longest : UntilRenewal(longest));
        if (spec is null || CurrentSpec().Paused || !IsRetrying())
            Assert.True(
                simulation.RunUntilIdle(quiet, quiet + TimeSpan.FromMinutes(1)),
                $"writes while idle: {string.Join(", ", simulation.Writes.Writes.Skip(writes))}"
            );
    }

    /// <summary>
    /// Shortens a duration so that it ends before any operator-issued certificate is due for renewal.
    /// </summary>
    TimeSpan UntilRenewal(TimeSpan longest)
    {
        var renewal = simulation.Cluster(Scenario.Cluster).Status?.Tls?.NextRenewal?.RenewAt;
        var first = renewal - simulation.Now.UtcDateTime - TimeSpan.FromMinutes(2) ?? longest;
        return first < TimeSpan.Zero ? TimeSpan.Zero
            : first < longest ? first
            : longest;
    }

    /// <summary>Repairs the fault in the external certificates.</summary>
    void RepairCertificates()
    {
        if (externalCertificates.ActiveFault is not { } fault)
            return;
        Log($"repaired: {fault.Description}");
        externalCertificates.Repair();
        WaitAndVerify();
    }

    public void Dispose() => simulation.Dispose();

    /// <summary>Applies the next spec change. A change that the API server rejects has no effect.</summary>
    void ApplyNextChange()
    {
        if (this.spec is not null && random.Next(12) == 0)
            Delete();
        var (description, spec) = NextChange();
        if (CrdAdmission.Rejection(spec, this.spec) is { } rejection)
        {
            Rejected++;
            Log($"rejected: {description}: {rejection}");
            return;
        }

        Log(description);
        this.spec = spec;
        previousSpecs.Add(spec);
        simulation.Apply(Scenario.Cluster, CrdAdmission.WithDefaults(spec));
    }

    (string What, JsonObject Spec) NextChange()
    {
        if (spec is null)
            return previousSpecs.Count == 0 ? changes.First()
                : volumesLeft ? ("recreated StoreCluster with the same spec", previousSpecs[^1])
                : changes.WithOtherTls(previousSpecs[^1]);
        return previousSpecs.Count > 1 && random.Next(6) == 0
            ? ("revert to an earlier spec", previousSpecs[random.Next(previousSpecs.Count)])
            : changes.Next(spec);
    }

    /// <summary>
    /// Deletes the StoreCluster and the objects that it owns. The next change recreates it with the same name.
    /// </summary>
    void Delete()
    {
        Log($"kubectl delete storecluster {Scenario.Cluster}");
        simulation.Delete("storeclusters", Scenario.Cluster);
        simulation.Safety.RecordDeletion();
        isStopped = true;
        simulation.Run(TimeSpan.FromSeconds(random.Next(30)));
        spec = null;
        volumesLeft = random.Next(2) == 0;
        if (volumesLeft)
            return;
        Log("kubectl delete pvc --all");
        foreach (var claim in simulation.Table.List("persistentvolumeclaims"))
            simulation.Delete("persistentvolumeclaims", ObjectTable.KeyOf(claim).Name);
    }

    /// <summary>
    /// Disrupts a change in progress by crashing an operator, deleting a pod or another object, or applying the next
    /// change early.
    /// </summary>
    void Disrupt()
    {
        if (spec is null)
            return;
        if (random.Next(2) == 0)
        {
            var crash = (simulation.Writes.Writes.Count + random.Next(12), random.Next(2) == 0);
            simulation.Writes.CrashAt = crash;
            Log($"an operator crashes {(crash.Item2 ? "before" : "after")} write {crash.Item1}");
        }

        if (random.Next(3) == 0)
            return;
        simulation.Run(TimeSpan.FromSeconds(random.Next(40)));
        switch (random.Next(9))
        {
            case 0:
                Remove("pods");
                break;
            case 1:
                Remove("services");
                break;
            case 2:
                Remove("poddisruptionbudgets");
                break;
            case 3:
                Remove("statefulsets");
                break;
            case 4:
                ApplyNextChange();
                break;
            case 5:
                Remove("secrets");
                break;
            case 6:
                Remove("certificates");
                break;
            case 7 when externalCertificates.ActiveFault is null:
                Log($"Secret {ExternalCertificates.Name} is renewed");
                externalCertificates.Renew();
                break;
        }
    }

    void Remove(string plural)
    {
        var existing = simulation
            .Table.List(plural)
            .Where(item =>
                plural != "secrets"
                || item["data"]![CertificateSecret.CAEntry] is not null
                    && ObjectTable.KeyOf(item).Name != ExternalCertificates.Name
            )
            .ToList();
        if (existing.Count == 0)
            return;
        var name = ObjectTable.KeyOf(existing[random.Next(existing.Count)]).Name;
        Log($"kubectl delete {plural} {name}");
        hasStoppedQuorum |=
            plural is "pods" or "statefulsets" && simulation.Safety.ActiveGroups.Any(each => each.Voters.Count() == 2);
        simulation.Safety.RecordDisruption();
        simulation.Delete(plural, name);
    }

    /// <summary>
    /// Injects a disk failure or, at most once per walk, a node failure. The cluster must be idle, have automatic
    /// healing enabled, and be able to tolerate the loss of a member.
    /// </summary>
    void FailDiskOrNode()
    {
        if (
            spec is null
            || random.Next(4) != 0
            || !simulation.IsSettled(Scenario.Cluster)
            || CurrentSpec()
                is not {
                    Healing:
                    { Mode: HealingSpec.Automatic, DiskLostAfterSeconds: <= 600, NodeLostAfterSeconds: <= 600 },
                    Paused: false,
                    Replicas: >= 3
                }
        )
            return;
        var pods = simulation
            .Table.List("pods")
            .Where(pod => MemberName.FromAgentPodName(Scenario.Cluster, ObjectTable.KeyOf(pod).Name) is null)
            .ToList();
        var pod = pods[random.Next(pods.Count)];
        var (name, node) = (ObjectTable.KeyOf(pod).Name, SimulatedKubernetes.NodeOf(pod));
        simulation.Safety.RecordDisruption();
        if (!nodeLost && random.Next(3) == 0 && pods.Count(other => SimulatedKubernetes.NodeOf(other) == node) == 1)
        {
            nodeLost = true;
            Log($"node {node} of pod {name} fails");
            simulation.Kubernetes.KillNode(node);
        }
        else
        {
            Log($"the disk of {name} is lost");
            simulation.Delete("persistentvolumeclaims", $"data-{name}");
            simulation.Delete("pods", name);
        }

        WaitAndVerify();
    }

    void WaitAndVerify()
    {
        if (this.spec is null)
            return;
        var spec = CurrentSpec();
        // Allow for the delays that the spec configures, plus one hour for everything else.
        var limit = TimeSpan.FromSeconds(
            3600
                + 8 * spec.Update.MinReadySeconds
                + 3 * spec.Update.MemberTimeoutSeconds
                + 4 * OverlapSeconds
                + 2 * Math.Max(spec.Healing.DiskLostAfterSeconds, spec.Healing.NodeLostAfterSeconds)
        );
        if (IsRetrying())
        {
            AssertRetryRate(spec);
            return;
        }

        var (began, before) = (simulation.Now, simulation.Writes.Writes.Count);
        do
        {
            Assert.True(
                simulation.RunUntilIdle(IdlePeriod, limit),
                $"not idle within {limit}, after {simulation.Writes.Writes.Count - before} writes:"
                    + $" {simulation.Describe(Scenario.Cluster)}"
            );
            limit -= IdlePeriod;
            Assert.True(
                limit > TimeSpan.Zero,
                $"the operator waits indefinitely: {simulation.Describe(Scenario.Cluster)}"
            );
        } while (IsWaiting(spec));
        var hasQuorum = simulation.Safety.ActiveGroups.Any(group => group.HasQuorum);
        isStopped &= !hasQuorum;
        hasStoppedQuorum &= !hasQuorum;
        simulation.Writes.CrashAt = null;
        Log(
            string.Create(
                CultureInfo.InvariantCulture,
                $"idle after {(simulation.Now - began).TotalSeconds:0} s and {simulation.Writes.Writes.Count - before}"
                    + $" writes"
            )
        );
        if (spec.Update.Windows is not null && IsBlockedBy(Reason.OutsideUpdateWindow))
            RemoveUpdateWindows();
        else
            AssertConverged(spec);
    }

    bool IsBlockedBy(params Reason[] reasons) =>
        simulation.Cluster(Scenario.Cluster).Status?.Blocked?.Any(blocked => blocked.Reason.IsAnyOf(reasons)) == true;

    /// <summary>Releases a pending update, which would otherwise wait for up to a day, as a user does.</summary>
    void RemoveUpdateWindows()
    {
        Log("an update is pending, so spec.update.windows is removed");
        spec = (JsonObject)spec!.DeepClone();
        spec["update"]!.AsObject().Remove("windows");
        previousSpecs.Add(spec);
        simulation.Apply(Scenario.Cluster, CrdAdmission.WithDefaults(spec));
        WaitAndVerify();
    }

    /// <summary>Returns whether the operator is only waiting for time to pass.</summary>
    bool IsWaiting(StoreClusterSpec spec) =>
        IsBlockedBy(RolloutReasons.WaitingMinReady, Reason.MemberNotReady, MembershipReasons.FailoverDelay)
        || (
            simulation.Cluster(Scenario.Cluster).Status?.Tls?.ClientRotation is not null
            && spec.Tls.CAOverlapSeconds <= OverlapSeconds
        )
        || IsRollbackPending(spec);

    /// <summary>
    /// Returns whether an update has failed and will be rolled back after memberTimeoutSeconds. If the failed member is
    /// the only one, the status reports the lost quorum instead of a wait.
    /// </summary>
    bool IsRollbackPending(StoreClusterSpec spec) =>
        spec is { Paused: false, Update.OnFailure: UpdateSpec.Rollback }
        && simulation.Cluster(Scenario.Cluster) is { Status.Update: { Stable: not null, Failed: null } } cluster
        && Condition(cluster, ConditionTypes.Ready).Reason == nameof(Reason.ImagePullFailed);

    /// <summary>Returns whether the spec names a missing image and requests unlimited retries.</summary>
    bool IsRetrying() =>
        spec is not null
        && CurrentSpec().Update.OnFailure == UpdateSpec.Retry
        && SpecValidation.Check(Planner.Features, simulation.Cluster(Scenario.Cluster)) is null
        && IsImageMissing();

    bool IsImageMissing() =>
        StoreImage.Resolve(CurrentSpec(), Simulation.Image).EndsWith($":{MissingTag}", StringComparison.Ordinal);

    /// <summary>Asserts that retries do not exceed the rate that the spec configures.</summary>
    void AssertRetryRate(StoreClusterSpec spec)
    {
        simulation.RunUntilIdle(IdlePeriod, TimeSpan.FromMinutes(10));
        simulation.Writes.CrashAt = null;
        var writes = simulation.Writes.Writes.Count;
        simulation.Run(TimeSpan.FromMinutes(5));
        var attempts = 2 + 300 / spec.Update.MemberTimeoutSeconds;
        Assert.True(
            simulation.Writes.Writes.Count - writes <= 30 * attempts,
            $"{simulation.Writes.Writes.Count - writes} writes in five minutes: {simulation.Describe(Scenario.Cluster)}"
        );
    }

    void AssertConverged(StoreClusterSpec spec)
    {
        var cluster = simulation.Cluster(Scenario.Cluster);
        Assert.Equal(cluster.Metadata.Generation, cluster.Status?.ObservedGeneration);
        var ready = Condition(cluster, ConditionTypes.Ready);
        if (spec.Paused)
        {
            Assert.Contains(cluster.Status!.Blocked!, blocked => blocked.Reason == Reason.Paused);
            return;
        }

        if (SpecValidation.Check(Planner.Features, cluster) is { } error)
        {
            Assert.Contains("spec.", error, StringComparison.Ordinal);
            Assert.Equal(("False", "InvalidSpec", error), (ready.Status, ready.Reason, ready.Message));
            return;
        }

        if (externalCertificates.Affects(spec) && AssertFaultReported(cluster))
            return;
        var fresh = FreshCluster.Of(CrdAdmission.WithDefaults(this.spec!), VolumeSizeForQuota(spec));
        if (!fresh.Ready)
        {
            // An existing cluster keeps serving with its current certificates and with the previous root password.
            // AuthReady is absent from a cluster without authentication.
            ready = cluster.Status!.Conditions!.FirstOrDefault(condition =>
                condition is { Type: ConditionTypes.CertificatesReady or ConditionTypes.AuthReady, Status: "False" }
            ) ?? ready;
            Assert.True(
                ready.Status == "False" && ready.Message.Length > 0,
                $"a new cluster with this spec does not become ready, but this one reports {ready.Status}"
                    + $" {ready.Reason}: {ready.Message}"
            );
            AssertQuorum();
            return;
        }

        Assert.True(
            ready.Status == "True",
            $"a new cluster with this spec becomes ready, but this one does not:"
                + $" {simulation.Describe(Scenario.Cluster)}"
        );
        // The images of a walk support only the first feature level.
        Assert.Equal(
            spec is { Suspend: false, Update.FeatureLevel: > 1 } ? [UpgradeReasons.FinalizationRejected] : [],
            (cluster.Status!.Blocked ?? [])
                .Select(blocked => blocked.Reason)
                .Except([StorageReasons.StorageChangeUnsupported])
        );
        Assert.Single(simulation.Safety.ActiveGroups);
        if (cluster.Status.Tls?.ClientRotation is { Phase: RotationStatus.WaitingForClients } rotation)
            ConfirmRotation(rotation);
        CrashTests.AssertSameState(fresh.State, WorldState.WithoutHistory(simulation), "compared with a new cluster");
    }

    void AssertQuorum()
    {
        // A recreated StoreCluster has no earlier spec to roll back to, so no member can start without its image.
        if (isStopped && IsImageMissing())
            return;
        // Its copies of the certificates were deleted with it, and only a valid certificate is copied again.
        if (isStopped && externalCertificates.Affects(CurrentSpec()))
            return;
        // A deleted pod cannot start without its certificate. The quorum must return once the Secret is repaired.
        if (hasStoppedQuorum && externalCertificates.ActiveFault is not null)
            return;
        // A single-member cluster is expected to be unavailable during a restart.
        Assert.All(simulation.Safety.ActiveGroups.Where(group => group.Voters.Count() > 1), group =>
            Assert.True(group.HasQuorum, $"the cluster lost quorum: {simulation.Describe(Scenario.Cluster)}")
        );
    }

    /// <summary>Ends the overlap of two client CAs, which would otherwise last for months, as a user does.</summary>
    void ConfirmRotation(RotationStatus rotation)
    {
        var condition = Condition(simulation.Cluster(Scenario.Cluster), ConditionTypes.CertificatesReady);
        Assert.Equal(("True", nameof(TlsReasons.CARotationPending)), (condition.Status, condition.Reason));
        Log("the rotation of the client CA is confirmed");
        simulation.Annotate(Scenario.Cluster, Annotations.ConfirmCARotation, rotation.Replaces);
        simulation.RunUntil(
            () => simulation.Cluster(Scenario.Cluster).Status!.Tls!.ClientRotation is null,
            TimeSpan.FromMinutes(10),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.Annotate(Scenario.Cluster, Annotations.ConfirmCARotation, null);
        Assert.True(simulation.RunUntilIdle(IdlePeriod, TimeSpan.FromMinutes(10)), "not idle after the rotation");
    }

    /// <summary>
    /// Returns the actual size of the members' volumes, or <c>null</c> if the size in the spec yields the same storage
    /// quota. The quota is derived from the actual volume size, and volumes never shrink.
    /// </summary>
    string? VolumeSizeForQuota(StoreClusterSpec spec)
    {
        var smallest = simulation
            .Table.List("statefulsets")
            .Select(set => Simulation.Key($"data-{ObjectTable.KeyOf(set).Name}-0"))
            .Select(claim => simulation.Table.Get("persistentvolumeclaims", claim))
            .Select(claim => (string?)claim?["spec"]!["resources"]!["requests"]!["storage"])
            .OfType<string>()
            .MinBy(size => new Quantity(size).ToResourceQuantity().ToDecimal());
        List<string> Flags(string size) =>
            ServerArguments.Build(spec with { Storage = spec.Storage with { Size = new Quantity(size) } });
        return smallest is null || Flags(smallest).SequenceEqual(Flags(spec.Storage.Size.Text)) ? null : smallest;
    }

    /// <summary>
    /// Asserts that a fault in the external certificates is reported. Returns <c>false</c> if the fault has no effect,
    /// which happens when cert-manager is failing but no new certificate is needed.
    /// </summary>
    bool AssertFaultReported(StoreCluster cluster)
    {
        var (fault, condition) = (
            externalCertificates.ActiveFault!,
            Condition(cluster, ConditionTypes.CertificatesReady)
        );
        AssertQuorum();
        if (condition.Status == "True" && fault.Reason == "CertificatePending")
            return false;
        // The spec also refers to another missing Secret, which is reported first.
        if (
            condition.Reason == "SecretMissing"
            && !condition.Message.Contains(fault.ExpectedText, StringComparison.Ordinal)
        )
            return true;
        Assert.Equal(("False", fault.Reason), (condition.Status, condition.Reason));
        Assert.Contains(fault.ExpectedText, condition.Message, StringComparison.Ordinal);
        return true;
    }

    StoreClusterSpec CurrentSpec() => simulation.Cluster(Scenario.Cluster).Spec;

    static V1Condition Condition(StoreCluster cluster, string type) =>
        cluster.Status!.Conditions!.Single(condition => condition.Type == type);

    void Log(string description) => log.Add(string.Create(CultureInfo.InvariantCulture, $"{Steps}: {description}"));
}
