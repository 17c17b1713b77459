using System.Text.Json;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Members;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

/// <summary>What is said of backups: what the agents found, and whether it is recent enough.</summary>
public sealed class BackupReadyTests
{
    static readonly DateTimeOffset Now = new(World.Now);

    public static TheoryData<string, string> Situations =>
        new()
        {
            { "no agent answers", "Unknown BackupAgentUnreachable" },
            { "nobody answers any more, and the last word is old", "False BackupAgentUnreachable" },
            { "nobody answers any more, and the last word is fresh", "Unknown BackupAgentUnreachable" },
            { "nothing is there yet", "Unknown FirstBackup" },
            { "nothing is there, and the credentials are refused", "False BackupTargetDenied" },
            { "recent", "True Recoverable" },
            { "one agent is behind and others are not", "True Recoverable" },
            { "who has the turn knows that parts are gone, and another does not", "False BackupBehind" },
            { "who has the turn sees nothing any more, and others do", "True Recoverable" },
            { "nobody sees anything any more but one, which says that it has the turn", "False BackupTargetDenied" },
            { "a drill failed, and another agent's passed since", "False VerificationFailed" },
            { "until a time that is still to come", "False ClockAhead" },
            { "behind", "False BackupBehind" },
            { "behind, and the bucket is full", "False BackupTargetFull" },
            { "behind, after a failure that was overcome", "False BackupBehind" },
            { "all agents refuse their new key", "False BackupMisconfigured" },
            { "one agent has not seen the right key yet", "True Recoverable" },
            { "the drill failed", "False VerificationFailed" },
            { "the drill failed before the newest full backup", "True Recoverable" },
            { "not formed", "Unknown Bootstrapping" },
            { "invalid", "Unknown InvalidSpec" },
        };

    [Theory]
    [MemberData(nameof(Situations))]
    public void A_situation_is_told(string situation, string wanted)
    {
        var condition = Condition(Build(Of(situation)));
        Assert.Equal(wanted, $"{condition.Status} {condition.Reason}");
        Assert.NotEmpty(condition.Message);
    }

    [Fact]
    public void Without_backups_nothing_is_said() =>
        Assert.DoesNotContain(Build(new World().Formed(1)).Conditions!, condition =>
            condition.Type == ConditionTypes.BackupReady
        );

    [Fact]
    public void The_condition_turns_when_the_last_moment_has_become_too_old_without_anybody_saying_so()
    {
        var at = Backed().Agent(1, Recent() with { RecoverableTo = Now.AddMinutes(-5) });
        Assert.Equal("True", Condition(Build(at)).Status);
        Assert.Equal(
            "False",
            Condition(
                Build(Backed().Agent(1, Recent() with { RecoverableTo = Now.AddMinutes(-5).AddSeconds(-1) }))
            ).Status
        );
    }

    [Fact]
    public void What_failed_is_in_the_message()
    {
        var condition = Condition(Build(Of("nothing is there, and the credentials are refused")));
        Assert.Contains("access denied", condition.Message, StringComparison.Ordinal);
    }

    /// <summary>The agent knows the path of a file; people know a Secret.</summary>
    [Theory]
    [InlineData(false, "nothing is backed up: ")]
    [InlineData(true, "nothing is backed up any more: ")]
    public void A_wrong_or_half_Secret_is_named_with_what_it_lacks(bool backedUpBefore, string before)
    {
        var agent = backedUpBefore ? Unfit() : Unfit() with { RecoverableTo = null };
        var world = Backed()
            .Spec(spec =>
                spec with
                {
                    Backup = spec.Backup! with
                    {
                        EncryptionKeySecret = new BackupKeyReference { Name = "orders-backup" },
                    },
                }
            )
            .Agent(1, agent);
        Assert.Equal(
            before + "Secret orders-backup, key key: beside the RSA key it must have one line",
            Condition(Build(world)).Message
        );
    }

    [Theory]
    [InlineData("key/key", "Secret orders-key, key key")]
    [InlineData("credentials/access-key-id", "Secret orders-bucket, key access-key-id")]
    [InlineData("authority/ca.crt", "Secret orders-authority, key ca.crt")]
    public void Each_file_of_an_agent_is_told_as_its_Secret(string file, string said)
    {
        var bucket = new S3TargetSpec
        {
            Bucket = "backups",
            CredentialsSecret = new LocalReference { Name = "orders-bucket" },
            Authority = new AuthorityReference { Name = "orders-authority" },
        };
        var world = Backed()
            .Spec(spec =>
                spec with
                {
                    Backup = spec.Backup! with
                    {
                        Target = new BackupTargetSpec { S3 = bucket },
                        EncryptionKeySecret = new BackupKeyReference { Name = "orders-key" },
                    },
                }
            )
            .Agent(
                1,
                Unfit() with
                {
                    LastFailure = new AgentFailure(Now, "Misconfigured", $"/etc/store/backup/{file} is empty"),
                }
            );
        Assert.EndsWith($": {said} is empty", Condition(Build(world)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Whose_private_key_reads_backups_is_told_and_no_other_text_of_an_agents()
    {
        string? Told(string key) =>
            Build(Backed().Agent(1, (Recent() with { PublicKey = key }).Bounded())).Backup!.PublicKey;
        Assert.Equal("0123456789abcdef", Told("0123456789abcdef"));
        Assert.Null(Told("see evil.example"));
    }

    [Fact]
    public void A_drill_without_the_private_key_says_so()
    {
        var drill = new AgentDrill(
            Now.AddHours(-1),
            TimeSpan.FromSeconds(1),
            80,
            Problem: null,
            WithoutPrivateKey: true
        );
        var status = Build(Backed().Agent(1, Recent() with { LastDrill = drill }));
        Assert.True(status.Backup!.LastDrill!.Passed);
        Assert.Contains("without the private key", status.Backup.LastDrill.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_recoverable_moment_alone_is_written_when_it_has_moved_by_half_the_rpo()
    {
        var first = Build(Backed().Agent(1, Recent())).Backup!;
        Assert.Equal(World.Now, first.RecoverableUntil);
        StoreClusterStatus After(TimeSpan moved) =>
            Build(
                Backed()
                    .Status(status => status with { Backup = first })
                    .Agent(1, Recent() with { RecoverableTo = Now + moved })
            );
        Assert.Equal(first, After(TimeSpan.FromSeconds(149)).Backup);
        Assert.Equal(World.Now.AddSeconds(150), After(TimeSpan.FromSeconds(150)).Backup!.RecoverableUntil);
        Assert.Equal(World.Now.AddSeconds(-1), After(TimeSpan.FromSeconds(-1)).Backup!.RecoverableUntil);
    }

    [Fact]
    public void A_new_full_backup_is_written_at_once()
    {
        var first = Build(Backed().Agent(1, Recent())).Backup!;
        var next = Build(
            Backed()
                .Status(status => status with { Backup = first })
                .Agent(1, Recent() with { LastFull = new AgentBackup("b", 90, Now, 7, 3), Fulls = 2 })
        ).Backup!;
        Assert.Equal(("b", 2), (next.LastFull!.Id, next.Fulls));
    }

    [Fact]
    public void Single_older_moments_are_listed_and_written_when_they_change()
    {
        AgentReport With(params RecoveryWindow[] older) => Recent() with { Older = older };
        var (day, night) = (Now.AddDays(-3), Now.AddDays(-2));
        var first = Build(Backed().Agent(1, With(new(day, day), new(night, night.AddHours(1))))).Backup!;
        Assert.Equal(
            [(day.UtcDateTime, null), (night.UtcDateTime, night.AddHours(1).UtcDateTime)],
            first.Older!.Select(moments => (moments.From, moments.Until))
        );
        BackupStatus After(AgentReport report) =>
            Build(Backed().Status(status => status with { Backup = first }).Agent(1, report)).Backup!;
        Assert.Same(first, After(With(new(day, day), new(night, night.AddHours(1)))));
        Assert.Single(After(With(new RecoveryWindow(night, night.AddHours(1)))).Older!);
        Assert.Null(After(With()).Older);
    }

    [Fact]
    public void The_last_drill_is_remembered_when_its_agent_has_restarted()
    {
        var held = Build(
            Backed()
                .Agent(
                    1,
                    Recent() with
                    {
                        LastDrill = new AgentDrill(Now.AddHours(-1), TimeSpan.FromSeconds(21), 80, Problem: null),
                    }
                )
        ).Backup!;
        var later = Build(
            Backed().Status(status => status with { Backup = held }).Agent(1, Recent()).Agent(2, Recent())
        ).Backup!;
        Assert.Equal((true, 21, 80), (later.LastDrill!.Passed, later.LastDrill.Seconds, later.LastDrill.Revision));
        var failed = Build(
            Backed()
                .Status(status => status with { Backup = later })
                .Agent(
                    1,
                    Recent() with
                    {
                        LastDrill = new AgentDrill(Now, TimeSpan.FromSeconds(2), 80, "the hash differs"),
                    }
                )
        ).Backup!;
        Assert.Equal((false, World.Now.AddHours(-1)), (failed.LastDrill!.Passed, failed.LastPassedDrill));
    }

    /// <summary>Status would keep it, and hide all drills that come after it.</summary>
    [Fact]
    public void A_drill_that_is_still_to_come_is_not_believed_and_goes_from_a_status_that_has_it()
    {
        DateTimeOffset never = new(9999, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Assert.Null(Build(Backed().Agent(1, Drilled(never, problem: null))).Backup!.LastDrill);
        var believed = new BackupStatus
        {
            LastDrill = new DrillStatus { Time = never.UtcDateTime, Passed = true },
            LastPassedDrill = never.UtcDateTime,
        };
        var told = Build(
            Backed()
                .Status(status => status with { Backup = believed })
                .Agent(1, Drilled(Now.AddMinutes(-1), "the hash differs"))
        ).Backup!;
        Assert.Equal((World.Now.AddMinutes(-1), null), (told.LastDrill!.Time, told.LastPassedDrill));
    }

    /// <summary>Somebody has taken over the agent that has the turn.</summary>
    [Fact]
    public void One_agent_tells_of_other_backups_than_the_others_and_status_has_what_most_see()
    {
        var liar = Recent() with
        {
            Turn = true,
            PublicKey = "0123456789abcdef",
            Fulls = 0,
            LastFull = new AgentBackup("claimed", 1, Now, 1, 1),
        };
        var status = Build(Backed().Agent(1, liar).Agent(2, Recent()).Agent(3, Recent())).Backup!;
        Assert.Equal((1, "a", null), (status.Fulls, status.LastFull!.Id, status.PublicKey));
    }

    [Fact]
    public void What_an_agent_writes_is_read()
    {
        var report = JsonSerializer.Deserialize(
            """
            {
              "location": "s3://backups/shop", "clusterId": "00000000cafe0000", "turn": true,
              "recoverableFrom": "2026-11-23T04:00:00.5+00:00", "recoverableTo": "2026-11-23T11:00:00.25+01:00",
              "older": [ { "from": "2026-11-22T04:00:00+00:00", "until": "2026-11-22T04:00:00+00:00" } ],
              "recoverableRevision": 88, "fulls": 3, "deltas": 40,
              "lastFull": {
                "id": "a", "revision": 80, "time": "2026-11-23T09:00:00+00:00", "bytes": 1000, "storedBytes": 300
              },
              "unusable": [],
              "lastFailure": { "at": "2026-11-23T05:00:00+00:00", "failure": "Unreachable", "message": "no route" },
              "lastDrill": {
                "at": "2026-11-23T05:00:00+00:00", "took": "00:00:18.5", "revision": 70, "hashCompared": true,
                "problem": "the hash differs"
              }
            }
            """,
            AgentJson.Default.AgentReport
        )!;
        Assert.Equal(
            ("s3://backups/shop", Now.AddMilliseconds(250), 88, 3),
            (report.Location, report.RecoverableTo, report.RecoverableRevision, report.Fulls)
        );
        Assert.Equal([new RecoveryWindow(Now.AddHours(-30), Now.AddHours(-30))], report.Older!);
        Assert.Equal(new AgentBackup("a", 80, Now.AddHours(-1), 1000, 300), report.LastFull);
        Assert.Equal(("Unreachable", "no route"), (report.LastFailure!.Failure, report.LastFailure.Message));
        Assert.Equal(
            (TimeSpan.FromSeconds(18.5), "the hash differs"),
            (report.LastDrill!.Took, report.LastDrill.Problem)
        );
    }

    static World Of(string situation) =>
        situation switch
        {
            "no agent answers" => Backed(),
            "nobody answers any more, and the last word is old" => Backed()
                .Status(status =>
                    status with
                    {
                        Backup = new BackupStatus { RecoverableUntil = World.Now.AddMinutes(-6) },
                    }
                ),
            "nobody answers any more, and the last word is fresh" => Backed()
                .Status(status =>
                    status with
                    {
                        Backup = new BackupStatus { RecoverableUntil = World.Now.AddMinutes(-4) },
                    }
                ),
            "nothing is there yet" => Backed().Agent(1, new AgentReport()),
            "nothing is there, and the credentials are refused" => Backed()
                .Agent(1, new AgentReport())
                .Agent(2, new AgentReport { LastFailure = new AgentFailure(Now, "Denied", "access denied") }),
            "recent" => Backed().Agent(1, Recent()),
            "one agent is behind and others are not" => Backed()
                .Agent(1, Recent() with { RecoverableTo = Now.AddHours(-1) })
                .Agent(2, Recent())
                .Agent(3, Recent()),
            "who has the turn knows that parts are gone, and another does not" => Backed()
                .Agent(1, Recent() with { RecoverableTo = Now.AddHours(-1), Turn = true })
                .Agent(2, Recent()),
            "who has the turn sees nothing any more, and others do" => Backed()
                .Agent(1, Blind() with { Turn = true })
                .Agent(2, Recent())
                .Agent(3, Recent()),
            "nobody sees anything any more but one, which says that it has the turn" => Backed()
                .Agent(1, Blind() with { Turn = true })
                .Agent(2, Blind())
                .Agent(3, Recent() with { Turn = true }),
            "a drill failed, and another agent's passed since" => Backed()
                .Agent(1, Drilled(Now.AddMinutes(-2), "the hash differs"))
                .Agent(2, Drilled(Now.AddMinutes(-1), problem: null)),
            "until a time that is still to come" => Backed()
                .Agent(1, Recent() with { RecoverableTo = Now.AddHours(3) }),
            "behind" => Backed().Agent(1, Recent() with { RecoverableTo = Now.AddHours(-1) }),
            "behind, and the bucket is full" => Backed()
                .Agent(
                    1,
                    Recent() with
                    {
                        RecoverableTo = Now.AddHours(-1),
                        LastFailure = new AgentFailure(Now.AddMinutes(-1), "Full", "the bucket is full"),
                    }
                ),
            "behind, after a failure that was overcome" => Backed()
                .Agent(
                    1,
                    Recent() with
                    {
                        RecoverableTo = Now.AddHours(-1),
                        LastFailure = new AgentFailure(Now.AddHours(-2), "Full", "the bucket is full"),
                    }
                ),
            "all agents refuse their new key" => Backed().Agent(1, Unfit()).Agent(2, Unfit()),
            "one agent has not seen the right key yet" => Backed().Agent(1, Unfit()).Agent(2, Recent()),
            "the drill failed" => Backed()
                .Agent(
                    1,
                    Recent() with
                    {
                        LastDrill = new AgentDrill(Now.AddMinutes(-1), TimeSpan.FromSeconds(1), 80, "the hash differs"),
                    }
                ),
            "the drill failed before the newest full backup" => Backed()
                .Agent(
                    1,
                    Recent() with
                    {
                        LastDrill = new AgentDrill(Now.AddHours(-3), TimeSpan.FromSeconds(1), 80, "the hash differs"),
                    }
                ),
            "not formed" => new World().Named().Spec(WithBackups),
            "invalid" => Backed().Spec(InvalidSpecs.Of),
            _ => throw new ArgumentOutOfRangeException(nameof(situation), situation, null),
        };

    static World Backed() => new World().Formed(3).Spec(WithBackups);

    static StoreClusterSpec WithBackups(StoreClusterSpec spec) =>
        Scenario.BackedUp(spec, "backups") with
        {
            Backup = Scenario.BackedUp(spec, "backups").Backup! with { RecoveryPointSeconds = 300 },
        };

    /// <summary>It is not let in at the location any more.</summary>
    static AgentReport Blind() =>
        Recent() with
        {
            RecoverableTo = Now.AddHours(-1),
            LastFailure = new AgentFailure(Now, "Denied", "access denied"),
        };

    static AgentReport Drilled(DateTimeOffset at, string? problem) =>
        Recent() with
        {
            LastDrill = new AgentDrill(at, TimeSpan.FromSeconds(1), 80, problem),
        };

    /// <summary>It cannot use the key in its Secret since a moment ago.</summary>
    static AgentReport Unfit() =>
        Recent() with
        {
            RecoverableTo = Now.AddMinutes(-1),
            LastFailure = new AgentFailure(
                Now,
                "Misconfigured",
                "/etc/store/backup/key/key: beside the RSA key it must have one line"
            ),
        };

    static AgentReport Recent() =>
        new()
        {
            Location = "s3://backups/",
            RecoverableFrom = Now.AddHours(-8),
            RecoverableTo = Now,
            RecoverableRevision = 88,
            Fulls = 1,
            LastFull = new AgentBackup("a", 80, Now.AddHours(-2), 1000, 300),
        };

    static StoreClusterStatus Build(World world) =>
        StatusReport.Build(Planner.Diagnose(world.View()), world.Plan(), error: null);

    static V1Condition Condition(StoreClusterStatus status) =>
        status.Conditions!.Single(condition => condition.Type == ConditionTypes.BackupReady);
}
