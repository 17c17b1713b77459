using System.Collections.Immutable;
using Store.History.Health;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Xunit;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;
using Severity = Store.Protocol.History.Assessment.Types.Severity;
using Topic = Store.Protocol.History.HealthProblem.Types.Topic;

namespace Store.Server.Tests;

/// <summary>Tests the rules for the health of a cluster, and for what is known about its past.</summary>
public sealed class HealthAssessmentTests
{
    const long Minute = TimeSpan.MillisecondsPerMinute,
        Day = TimeSpan.MillisecondsPerDay,
        Now = 100 * Day;

    static readonly HealthFacts Healthy = new(new StatusResponse { Leader = 1 }, ReplicationView.Empty, Now);

    static readonly HistoryCoverage Compacted = new(
        new(Horizon: 50, Floor: 50, Created: 0),
        new() { Revision = 50, TimeMs = Now - Minute },
        LastUndated: 0,
        ReplicationView.Empty,
        Now
    )
    {
        MayReadCompacted = true,
    };

    [Fact]
    public void The_most_severe_problem_comes_first_and_decides_the_title()
    {
        Assert.Equal("Healthy", HealthAssessment.Of(Healthy).Title);
        var expiring = Healthy with { Certificates = [new() { Name = "peer", ExpiresMs = Now + Day / 2 }] };
        Assert.Equal("Available, with 1 warning", HealthAssessment.Of(expiring).Title);

        var assessment = HealthAssessment.Of(
            expiring with
            {
                Status = new()
                {
                    Leader = 1,
                    DbSizeInUse = 9,
                    DbSizeQuota = 10,
                    IsMemoryFull = true,
                },
            }
        );

        Assert.Equal((Severity.Critical, "Action required"), (assessment.Severity, assessment.Title));
        Assert.Equal(
            [
                "Memory is full, so new keys are rejected",
                "9B of the 10B quota is in use",
                "The peer certificate expires within 1 day",
            ],
            assessment.Problems.Select(problem => problem.Title)
        );
    }

    [Fact]
    public void A_late_backup_is_one_problem_whether_its_cause_is_the_agent_or_the_replication()
    {
        var late = Healthy with { Backups = new(HasAgent: true, new() { RecoverableToMs = Now - 10 * Minute }) };

        Assert.Equal([Topic.Backups], TopicsOf(late with { Replication = Shadow(lagMs: 0) }));
        Assert.Equal([Topic.Lag], TopicsOf(late with { Replication = Shadow(lagMs: 10 * Minute) }));
    }

    [Fact]
    public void The_messages_of_the_agent_and_of_the_link_are_not_shown_to_other_users()
    {
        var facts = Healthy with
        {
            Replication = Shadow(lagMs: Minute, new() { Reason = ProblemReason.AccessDenied, Message = "private" }),
            Backups = new(
                HasAgent: true,
                new()
                {
                    LastFailure = new() { Problem = "private" },
                    Unusable = { "private" },
                }
            ),
        };

        Assert.DoesNotContain("private", HealthAssessment.Of(facts).ToString(), StringComparison.Ordinal);
        Assert.Contains(
            "private",
            HealthAssessment.Of(facts with { ShowsAgentMessages = true }).ToString(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_gap_is_a_warning_for_a_day()
    {
        var gap = new Epoch { Cause = EpochCause.Gap, PromotedTimeMs = Now - Day + Minute };
        Assert.Equal([Topic.History], TopicsOf(Healthy with { Replication = Shadow(lagMs: 0, problem: null, gap) }));
        gap.PromotedTimeMs -= 2 * Minute;
        Assert.Empty(TopicsOf(Healthy with { Replication = Shadow(lagMs: 0, problem: null, gap) }));
    }

    [Fact]
    public void The_backups_are_complete_for_a_period_only_if_they_reach_the_history()
    {
        var status = new BackupsResponse { RecoverableFromMs = Now - Day, RecoverableRevision = 50 };
        var backedUp = Compacted with { Backups = new(HasAgent: true, status) };
        Assert.Equal((PeriodKind.Backups, Now - Day, 50), Summary(backedUp));
        status.RecoverableRevision = 49;
        Assert.Equal((PeriodKind.Backups, 0, 50), Summary(backedUp));
        Assert.Equal((PeriodKind.Unavailable, 0, 0), Summary(backedUp with { MayReadCompacted = false }));
        Assert.Equal((PeriodKind.Unavailable, 0, 0), Summary(Compacted));

        static (PeriodKind, long, long) Summary(HistoryCoverage known) =>
            known.Describe() is var coverage
                ? (coverage.Periods[0].Kind, coverage.Periods[0].FromMs, coverage.BackupRevision)
                : default;
    }

    [Fact]
    public void The_gaps_of_an_earlier_timeline_are_not_part_of_the_present_one()
    {
        Epoch[] epochs =
        [
            new()
            {
                Cause = EpochCause.Gap,
                StartRevision = 5,
                InitialRevision = 9,
                PromotedTimeMs = 1,
            },
            new() { Cause = EpochCause.NewTimeline, PromotedTimeMs = 2 },
            new()
            {
                Cause = EpochCause.Gap,
                StartRevision = 20,
                InitialRevision = 48,
                PromotedTimeMs = 3,
            },
        ];

        var coverage = (
            Compacted with
            {
                LastUndated = 55,
                Replication = Shadow(Minute, problem: null, epochs),
            }
        ).Describe();

        Assert.Equal(
            [
                PeriodKind.Unavailable,
                PeriodKind.EarlierSet,
                PeriodKind.Gap,
                PeriodKind.Undated,
                PeriodKind.History,
                PeriodKind.Lag,
            ],
            coverage.Periods.Select(period => period.Kind)
        );
        Assert.Equal(
            (21, 50, true),
            (coverage.Periods[2].FirstRevision, coverage.Periods[2].LastRevision, coverage.FollowsGap)
        );
    }

    static IEnumerable<Topic> TopicsOf(HealthFacts facts) =>
        HealthAssessment.Of(facts).Problems.Select(problem => problem.Topic);

    static ReplicationView Shadow(long lagMs, Problem? problem = null, params Epoch[] epochs)
    {
        var link = new Link
        {
            Stage = LinkStage.Following,
            Source = new() { IsEtcd = true },
        };
        var state = new LinkState(
            Tenant: 0,
            link,
            Sequence: 0,
            new() { SyncedTimeMs = Now - lagMs, Problem = problem }
        );
        return new(
            new ReplicationRecord { Epochs = { epochs } },
            ImmutableSortedDictionary<uint, LinkState>.Empty.Add(0, state)
        );
    }
}
