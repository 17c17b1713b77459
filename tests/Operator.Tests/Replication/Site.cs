using Operator.Api;
using Operator.Core;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Status;

namespace Operator.Tests;

/// <summary>A healthy cluster with sites, whose status carries over from one reconcile to the next.</summary>
sealed class Site(ReplicationState? state, int members = 3)
{
    public static readonly ReplicationSpec Sites = new()
    {
        Site = "west",
        Sites =
        [
            new() { Name = "east", Endpoints = ["https://east:2379"] },
            new() { Name = "west", Endpoints = ["https://west:2379"] },
        ],
        CredentialsSecret = new() { Name = "sites" },
    };

    static readonly LinkState Link = new(LinkPhase.Following);

    public World World { get; } =
        new World().Spec(spec => spec with { Replication = Sites, Replicas = members }).Bootstrapped(members);

    public ReplicationState? State { get; set; } = state;

    public ReplicationSpec? Spec { get; set; } = Sites;

    public Decision.Decline? SecretError { get; set; }

    public AuthObservation? Auth { get; set; }

    public TimeSpan Elapsed { get; set; }

    public StoreClusterStatus Status => World.Cluster().Status!;

    public static ReplicationState Standby(long epoch = 0) => In(StoreRole.Standby, epoch) with { Link = Link };

    public static ReplicationState Primary(long epoch = 0) => In(StoreRole.Primary, epoch);

    public static ReplicationState Fenced(long epoch = 0) => In(StoreRole.Fenced, epoch);

    public Site Request(long epoch, string mode = PromotionSpec.Switchover)
    {
        Spec = Spec! with
        {
            Promotion = new() { Epoch = epoch, Mode = mode },
        };
        return this;
    }

    public void ChangeLink(Func<LinkState, LinkState> change) => State = State! with { Link = change(State.Link!) };

    /// <summary>Reconciles until the next step is not a journal entry, and returns that plan.</summary>
    public Plan Reconcile()
    {
        World.Spec(spec => spec with { Replication = Spec });
        for (var i = 0; i < 10; i++)
        {
            var observed = new ReplicationObservation(State) { SecretError = SecretError };
            var view = World.View().With(observed).With(Auth) with { ObservedAt = World.Now + Elapsed };
            var diagnosis = Planner.Diagnose(view);
            var plan = Planner.Decide(diagnosis);
            var status = StatusReport.Build(diagnosis, plan, error: null);
            World.Status(_ => (plan.Step as Step.Journal)?.Record(status, view.ObservedAt) ?? status);
            if (plan.Step is not Step.Journal)
                return plan;
        }

        throw new InvalidOperationException("the journal does not converge");
    }

    public (string Status, Reason Reason) Condition(string type) =>
        Conditions.Find(Status.Conditions, type) is { } found ? (found.Status, Reasons.FromCondition(found)) : default;

    static ReplicationState In(StoreRole role, long epoch) =>
        new(role)
        {
            Revision = 70,
            Epoch = epoch,
            Promotions = epoch == 0 ? [] : [new(epoch, 50, null, null, IsFailover: false)],
            Link = Link with { Phase = LinkPhase.Monitoring },
        };
}
