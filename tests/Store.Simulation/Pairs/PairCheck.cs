using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Checks each entry that either cluster commits, and assigns the cluster to a model. A primary and its standby share
/// one model, so their clients' requests are checked as one history. Only a failover starts another.
/// </summary>
sealed class PairCheck(ClusterPair pair, LeaseCheck leases)
{
    /// <summary>The model of each epoch, by its ID.</summary>
    readonly Dictionary<ulong, ClusterModel> models = [];

    /// <summary>The last revision that was replicated, for each model that a failover has abandoned.</summary>
    readonly Dictionary<ClusterModel, long> abandoned = [];
    readonly Dictionary<(CommittedLog, LogIndex), ulong> hashes = [];
    long order;

    PairReport Report => pair.Report;

    public bool IsAbandoned(World cluster) => abandoned.ContainsKey(cluster.Committed.Model);

    public LogPosition OnApplied(CommittedLog log, StateView before, Command? command, StoreError error)
    {
        var view = log.Reference.View;
        hashes[(log, view.Applied)] = view.StateHash;
        if (command is not null && error is (StoreError.None or StoreError.SlicesRemain))
            leases.OnApplied(log, command);
        if (error == StoreError.InvalidBatch)
            throw new SimulationFailureException($"the step {command} was rejected as invalid");
        Report.RejectedFences +=
            error == StoreError.FenceRejected && command!.Replication.Fence.Attempt is not null ? 1 : 0;
        if (command?.Replication is { } replication && error == StoreError.None)
            OnReplicated(log, before, replication);
        if (before.Incomplete is not null && view is { Incomplete: null, Replication.Role: ClusterRole.Standby })
        {
            CheckStandby(view, log.Model);
            Report.SlicedRevisions++;
        }
        return new(++order, log.Model);
    }

    /// <summary>Checks determinism after every step, because the members would repair a difference silently.</summary>
    public void CheckHash(CommittedLog log, SimMember member)
    {
        var view = member.Replica.State.View;
        if (hashes.TryGetValue((log, view.Applied), out var expected) && view.StateHash != expected)
            throw new SimulationFailureException($"{member.Id} has a different state hash at index {view.Applied}");
    }

    /// <summary>Returns <c>false</c> if the member does not know yet that its cluster has diverged.</summary>
    public bool TryCheckLostWrites(World cluster, SimMember member)
    {
        var (view, model) = (member.Replica.State.View, cluster.Committed.Model);
        if (
            member.Model != model
            || view.Incomplete is not null
            || view.Replication.Cluster?.Link.Divergence?.CommonRevision is not { } common
        )
            return false;
        if (common != Math.Min(abandoned[model], view.Revision.Value))
            throw new SimulationFailureException($"the clusters diverged after {abandoned[model]}, not after {common}");
        using var pinned = view.Pin();
        var pages = LostWrites.Read(pinned, common).ToList();
        var complete = Math.Max(common, pages[0].IncompleteUntil);
        var listed = pages.SelectMany(page => page.Writes).Select(write => (write.Tenant, write.Event)).ToList();
        var lost = model
            .Events.Where(change => change.Revision > common && change.Revision <= view.Revision.Value)
            .Select(change => AsListed(change, view))
            .ToList();
        if (!listed.SequenceEqual(lost.Where(each => each.Event.Kv.ModRevision > complete || listed.Contains(each))))
            throw new SimulationFailureException(
                $"the lost writes are {string.Join(' ', lost)}, not {string.Join(' ', listed)}"
            );
        Report.LostWrites += listed.Count;
        return true;
    }

    /// <summary>A tenant's write is listed with the key and the lease ID that its client used.</summary>
    static (string Tenant, Event Event) AsListed(ModelEvent change, StateView view)
    {
        var tenant = view.Auth.Tenants.OwnerOf(change.KeyValue.Key.Span);
        var keyspace = tenant?.Keyspace ?? Keyspace.Whole;
        var written = new KeyValue(change.KeyValue)
        {
            Key = keyspace.ToClient(change.KeyValue.Key),
            Lease = keyspace.Lease(change.KeyValue.Lease),
        };
        var type = change.IsDelete ? Event.Types.EventType.Delete : Event.Types.EventType.Put;
        return (tenant?.Name ?? "", new() { Type = type, Kv = written });
    }

    void OnReplicated(CommittedLog log, StateView before, ReplicationCommand command)
    {
        var other = pair.Clusters.First(cluster => cluster.Committed != log).Committed;
        Report.Fragments += command.Step?.Fragment is null ? 0 : 1;
        Report.RepeatedCopies +=
            command.Step is { BeginCopy: not null, Tenant: var id }
            && before.Replication.Links[id].Progress.Revision > 0
                ? 1
                : 0;
        if (
            command
            is { Fence: not null }
                or { Step: { BeginCopy: not null } or { Promote: not null } or { BeginFencing: > 0 } }
        )
            pair.AtCriticalStage();
        if (command.Fence?.Attempt is not null)
            pair.Link.OnFenced();
        foreach (var link in log.Reference.View.Replication.Links.Values)
            CheckProblem(log, link.Link.SwitchoverFailure ?? link.Problem);
        if (pair.Options.Pair == PairScenario.Move)
            OnTenantChanged(log, other, before, command);
        else
            OnClusterChanged(log, other, before, command);
    }

    void CheckProblem(CommittedLog log, Problem? problem)
    {
        if (
            problem?.Reason is ProblemReason.HashMismatch or ProblemReason.OtherIdentity
            || (problem?.Reason == ProblemReason.Diverged && abandoned.Count == 0)
        )
            throw new SimulationFailureException($"at index {log.Last}, a link reports {problem}");
    }

    void OnClusterChanged(CommittedLog log, CommittedLog other, StateView before, ReplicationCommand command)
    {
        var view = log.Reference.View;
        if (command.Rollback is not null && view.Replication.Role == ClusterRole.Waiting)
            throw new SimulationFailureException($"a primary that has lost nothing accepted {command}");
        if (HasData(before) && !HasData(view) && before.Replication.Cluster is { Link.Consent: not { InPlace: true } })
            throw new SimulationFailureException($"a site gave up its only copy with {command}");
        if (command.Step?.Promote is not null)
            OnSwitchover(log, other);
        else if (
            command.FailOver is not null
            && before.Replication is { Role: not ClusterRole.Primary, Latest: not null }
        )
            OnFailover(log, before);
        else if (command.Unfence is not null && before.Replication.Role != view.Replication.Role)
            Report.LiftedFences++;
        if (view.Replication.Epochs is [.., var epoch] && !models.TryAdd(epoch.Id, log.Model))
            log.Model = models[epoch.Id];
        if (view.Replication.Role == ClusterRole.Primary && IsPrimary(other) && other.Model == log.Model)
            throw new SimulationFailureException($"both clusters accept writes after {command}");
        if (
            view.Replication is { Role: ClusterRole.Standby, IsCopying: false }
            && (view.Revision != before.Revision || command.Step?.Adopt is not null || before.Replication.IsCopying)
        )
            CheckStandby(view, log.Model);
    }

    static bool HasData(StateView view) => SiteExchange.Describe(view, nowMs: 0).HasCompleteData;

    static bool IsPrimary(CommittedLog log) =>
        log.Reference.View.Replication is { Role: ClusterRole.Primary, Cluster: not null };

    static void CheckStandby(StateView view, ClusterModel model)
    {
        if (!model.At(view.Revision.Value).Values.ToHashSet().SetEquals(HandoverCheck.KeysOf(view, null)))
            throw new SimulationFailureException(
                $"the standby's keys at revision {view.Revision} differ from the model"
            );
    }

    void OnSwitchover(CommittedLog log, CommittedLog source)
    {
        Report.Switchovers++;
        HandoverCheck.CheckCluster(source.Reference, log.Reference);
        ModelReplication.AdoptCompaction(log.Reference.View, log.Model.Tenants.Regions);
        leases.OnPromoted(log, log.Reference.Leases);
    }

    void OnFailover(CommittedLog log, StateView before)
    {
        Report.Failovers++;
        var (revision, seen) = (log.Reference.View.Revision.Value, models.Values.Max(model => model.Revision.Value));
        if (revision <= seen)
            throw new SimulationFailureException($"a failover reuses revision {revision}; clients have seen {seen}");
        abandoned[log.Model] = before.Revision.Value;
        log.Model = log.Model.Fork(before.Revision.Value, log.Reference);
        leases.OnPromoted(log, log.Reference.Leases);
    }

    void OnTenantChanged(CommittedLog log, CommittedLog other, StateView before, ReplicationCommand command)
    {
        var (view, was) = (log.Reference.View, StateOf(before));
        log.Model.Import(MoveAdministrator.Name, before, log.Reference, view.Applied);
        if (StateOf(view) == TenantState.Active && StateOf(other.Reference.View) == TenantState.Active)
            throw new SimulationFailureException($"both clusters serve the tenant after {command}");
        Report.LiftedFences += (was, StateOf(view)) == (TenantState.Moved, TenantState.Active) ? 1 : 0;
        Report.CanceledMoves += (was, StateOf(view)) == (TenantState.Receiving, TenantState.Deleting) ? 1 : 0;
        if (command.Step is not { Promote: not null, Tenant: var tenant })
            return;
        Report.Moves++;
        HandoverCheck.CheckTenant(other.Reference, log.Reference);
        leases.OnPromoted(log, log.Reference.Leases.Where(lease => lease.Tenant == tenant));

        static TenantState? StateOf(StateView view) => view.Auth.Tenants.Find(MoveAdministrator.Name)?.State;
    }
}
