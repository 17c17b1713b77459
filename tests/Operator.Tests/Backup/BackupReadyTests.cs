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

/// <summary>
/// Tests the backup status and the BackupReady condition, which are derived from agent reports and the recovery point
/// objective.
/// </summary>
public sealed class BackupReadyTests
{
    static readonly DateTimeOffset Now = new(World.Now);

    public static TheoryData<string, string> Scenarios =>
        new()
        {
            { "no agent responds", "Unknown BackupAgentUnreachable" },
            { "agents stopped responding, and the last report is old", "False BackupAgentUnreachable" },
            { "agents stopped responding, and the last report is recent", "Unknown BackupAgentUnreachable" },
            { "no backup exists yet", "Unknown FirstBackup" },
            { "no backup exists, and the credentials are rejected", "False BackupTargetDenied" },
            { "a new cluster rejects its agent", "Unknown NotObserved" },
            { "the cluster keeps rejecting its agent", "False Unreachable" },
            { "recent", "True Recoverable" },
            { "one agent is behind and others are not", "True Recoverable" },
            { "only the active agent knows that backups are missing", "False BackupLagging" },
            { "only the active agent lost access", "True Recoverable" },
            { "all agents lost access except one that claims to be active", "False BackupTargetDenied" },
            { "verification failed, then passed on another agent", "False VerificationFailed" },
            { "the recovery point is in the future", "False ClockAhead" },
            { "behind", "False BackupLagging" },
            { "behind, and the bucket is full", "False BackupTargetFull" },
            { "behind, after a resolved failure", "False BackupLagging" },
            { "all agents reject the new key", "False BackupMisconfigured" },
            { "one agent has not loaded the correct key yet", "True Recoverable" },
            { "verification failed", "False VerificationFailed" },
            { "verification failed before the latest full backup", "True Recoverable" },
            { "not bootstrapped", "Unknown Bootstrapping" },
            { "invalid", "Unknown InvalidSpec" },
        };

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Each_situation_yields_the_expected_condition_status_and_reason(string scenario, string expected)
    {
        var condition = Condition(Build(CreateWorld(scenario)));
        Assert.Equal(expected, $"{condition.Status} {condition.Reason}");
        Assert.NotEmpty(condition.Message);
    }

    [Fact]
    public void The_condition_is_absent_when_backups_are_not_configured() =>
        Assert.DoesNotContain(Build(new World().Bootstrapped(1)).Conditions!, condition =>
            condition.Type == ConditionTypes.BackupReady
        );

    [Fact]
    public void The_condition_becomes_False_when_the_recovery_point_is_older_than_the_objective()
    {
        var at = BackedUpWorld().Agent(1, RecentReport() with { RecoverableTo = Now.AddMinutes(-5) });
        Assert.Equal("True", Condition(Build(at)).Status);
        Assert.Equal(
            "False",
            Condition(
                Build(
                    BackedUpWorld().Agent(1, RecentReport() with { RecoverableTo = Now.AddMinutes(-5).AddSeconds(-1) })
                )
            ).Status
        );
    }

    [Fact]
    public void The_condition_message_includes_the_agent_failure()
    {
        var condition = Condition(Build(CreateWorld("no backup exists, and the credentials are rejected")));
        Assert.Contains("access denied", condition.Message, StringComparison.Ordinal);
    }

    /// <summary>The agent reports a file path, but users need the name of the Secret.</summary>
    [Theory]
    [InlineData(false, "the backups cannot be inspected: ")]
    [InlineData(true, "backups have stopped: ")]
    public void An_invalid_key_Secret_is_reported_by_name_with_the_cause(bool backedUpBefore, string prefix)
    {
        var agent = backedUpBefore ? Misconfigured() : Misconfigured() with { RecoverableTo = null };
        var world = BackedUpWorld()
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
        Assert.Equal(prefix + "Secret orders-backup, key key: invalid key file", Condition(Build(world)).Message);
    }

    [Theory]
    [InlineData("key/key", "Secret orders-key, key key")]
    [InlineData("credentials/access-key-id", "Secret orders-bucket, key access-key-id")]
    [InlineData("ca/ca.crt", "Secret orders-ca, key ca.crt")]
    public void Each_agent_file_path_is_reported_as_its_Secret_and_key(string file, string expected)
    {
        var bucket = new S3TargetSpec
        {
            Bucket = "backups",
            CredentialsSecret = new LocalReference { Name = "orders-bucket" },
            CASecret = new CASecretReference { Name = "orders-ca" },
        };
        var world = BackedUpWorld()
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
                Misconfigured() with
                {
                    LastFailure = new AgentFailure(Now, "Misconfigured", $"/etc/store/backup/{file} is empty"),
                }
            );
        Assert.EndsWith($": {expected} is empty", Condition(Build(world)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_accepts_only_a_valid_public_key_fingerprint_from_an_agent()
    {
        string? ReportedKey(string key) =>
            Build(BackedUpWorld().Agent(1, (RecentReport() with { PublicKey = key }).Bounded())).Backup!.PublicKey;
        Assert.Equal("0123456789abcdef", ReportedKey("0123456789abcdef"));
        Assert.Null(ReportedKey("see evil.example"));
    }

    [Fact]
    public void Restore_verification_without_the_private_key_is_noted_in_status()
    {
        var verification = new AgentVerification(
            Now.AddHours(-1),
            TimeSpan.FromSeconds(1),
            80,
            Problem: null,
            WithoutPrivateKey: true
        );
        var status = Build(BackedUpWorld().Agent(1, RecentReport() with { LastVerification = verification }));
        Assert.True(status.Backup!.LastVerification!.Passed);
        Assert.Contains("without the private key", status.Backup.LastVerification.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_recovery_point_alone_updates_status_only_after_advancing_by_half_the_RPO()
    {
        var first = Build(BackedUpWorld().Agent(1, RecentReport())).Backup!;
        Assert.Equal(World.Now, first.RecoverableUntil);
        StoreClusterStatus StatusAfter(TimeSpan moved) =>
            Build(
                BackedUpWorld()
                    .Status(status => status with { Backup = first })
                    .Agent(1, RecentReport() with { RecoverableTo = Now + moved })
            );
        Assert.Equal(first, StatusAfter(TimeSpan.FromSeconds(149)).Backup);
        Assert.Equal(World.Now.AddSeconds(150), StatusAfter(TimeSpan.FromSeconds(150)).Backup!.RecoverableUntil);
        Assert.Equal(World.Now.AddSeconds(-1), StatusAfter(TimeSpan.FromSeconds(-1)).Backup!.RecoverableUntil);
    }

    [Fact]
    public void Agents_without_a_member_do_not_erase_the_recovery_window()
    {
        var known = Build(BackedUpWorld().Agent(1, RecentReport())).Backup!;
        var later = Build(BackedUpWorld().Status(status => status with { Backup = known }).Agent(1, WithoutMember()));
        Assert.Same(known, later.Backup);
        Assert.Equal("Unknown", Condition(later).Status);
    }

    [Fact]
    public void The_recovery_window_never_ends_before_it_begins()
    {
        var first = RecentReport() with { RecoverableFrom = Now.AddSeconds(1), RecoverableTo = Now.AddSeconds(0.4) };
        var status = Build(BackedUpWorld().Agent(1, first)).Backup!;
        Assert.Equal((null, World.Now), (status.RecoverableFrom, status.RecoverableUntil));
    }

    [Fact]
    public void A_new_full_backup_updates_status_immediately()
    {
        var first = Build(BackedUpWorld().Agent(1, RecentReport())).Backup!;
        var next = Build(
            BackedUpWorld()
                .Status(status => status with { Backup = first })
                .Agent(1, RecentReport() with { LastFull = new AgentBackup("b", 90, Now, 7, 3), FullBackups = 2 })
        ).Backup!;
        Assert.Equal(("b", 2), (next.LastFull!.Id, next.FullBackupCount));
    }

    [Fact]
    public void Older_recovery_points_are_listed_and_updated_only_when_they_change()
    {
        AgentReport With(params RecoveryWindow[] older) => RecentReport() with { Older = older };
        var (day, night) = (Now.AddDays(-3), Now.AddDays(-2));
        var first = Build(BackedUpWorld().Agent(1, With(new(day, day), new(night, night.AddHours(1))))).Backup!;
        Assert.Equal(
            [(day.UtcDateTime, null), (night.UtcDateTime, night.AddHours(1).UtcDateTime)],
            first.OlderRecoveryPoints!.Select(times => (times.From, times.Until))
        );
        BackupStatus StatusAfter(AgentReport report) =>
            Build(BackedUpWorld().Status(status => status with { Backup = first }).Agent(1, report)).Backup!;
        Assert.Same(first, StatusAfter(With(new(day, day), new(night, night.AddHours(1)))));
        Assert.Single(StatusAfter(With(new RecoveryWindow(night, night.AddHours(1)))).OlderRecoveryPoints!);
        Assert.Null(StatusAfter(With()).OlderRecoveryPoints);
    }

    [Fact]
    public void Holes_and_clones_are_listed_and_the_backup_set_is_the_one_of_the_cluster()
    {
        var report = RecentReport() with
        {
            BackupSet = "00000000000000a1",
            Clones = ["00000000000000b2", "not an ID"],
            Holes = [new(Now.AddHours(-3), Now.AddHours(-2), FirstRevision: 4, LastRevision: 16)],
        };
        var first = Build(BackedUpWorld().Agent(1, report.Bounded())).Backup!;
        BackupStatus StatusAfter(AgentReport next) =>
            Build(BackedUpWorld().Status(status => status with { Backup = first }).Agent(1, next.Bounded())).Backup!;

        Assert.Equal(
            ("00000000000000a1", "00000000000000b2"),
            (first.BackupSetId, Assert.Single(first.CloneBackupSetIds!))
        );
        var hole = Assert.Single(first.Holes!);
        Assert.Equal((Now.AddHours(-3).UtcDateTime, 4, 16), (hole.From, hole.FirstRevision, hole.LastRevision));
        Assert.Same(first, StatusAfter(report));
        Assert.Null(StatusAfter(report with { Holes = [] }).Holes);
    }

    [Fact]
    public void The_last_verification_result_survives_an_agent_restart()
    {
        var previous = Build(
            BackedUpWorld()
                .Agent(
                    1,
                    RecentReport() with
                    {
                        LastVerification = new AgentVerification(
                            Now.AddHours(-1),
                            TimeSpan.FromSeconds(21),
                            80,
                            Problem: null
                        ),
                    }
                )
        ).Backup!;
        var later = Build(
            BackedUpWorld()
                .Status(status => status with { Backup = previous })
                .Agent(1, RecentReport())
                .Agent(2, RecentReport())
        ).Backup!;
        Assert.Equal(
            (true, 21, 80),
            (later.LastVerification!.Passed, later.LastVerification.DurationSeconds, later.LastVerification.Revision)
        );
        var failed = Build(
            BackedUpWorld()
                .Status(status => status with { Backup = later })
                .Agent(
                    1,
                    RecentReport() with
                    {
                        LastVerification = new AgentVerification(Now, TimeSpan.FromSeconds(2), 80, "the hash differs"),
                    }
                )
        ).Backup!;
        Assert.Equal(
            (false, World.Now.AddHours(-1)),
            (failed.LastVerification!.Passed, failed.LastSuccessfulVerificationTime)
        );
    }

    /// <summary>A timestamp in the future would remain in the status and hide all later verification results.</summary>
    [Fact]
    public void A_verification_result_from_the_future_is_ignored_and_removed_from_status()
    {
        DateTimeOffset farFuture = new(9999, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Assert.Null(Build(BackedUpWorld().Agent(1, Verified(farFuture, problem: null))).Backup!.LastVerification);
        var recorded = new BackupStatus
        {
            LastVerification = new VerificationStatus { Time = farFuture.UtcDateTime, Passed = true },
            LastSuccessfulVerificationTime = farFuture.UtcDateTime,
        };
        var reported = Build(
            BackedUpWorld()
                .Status(status => status with { Backup = recorded })
                .Agent(1, Verified(Now.AddMinutes(-1), "the hash differs"))
        ).Backup!;
        Assert.Equal(
            (World.Now.AddMinutes(-1), null),
            (reported.LastVerification!.Time, reported.LastSuccessfulVerificationTime)
        );
    }

    /// <summary>Simulates an active backup agent that has been compromised.</summary>
    [Fact]
    public void Status_follows_the_majority_when_one_agent_reports_different_backups()
    {
        var forged = RecentReport() with
        {
            Active = true,
            PublicKey = "0123456789abcdef",
            FullBackups = 0,
            LastFull = new AgentBackup("claimed", 1, Now, 1, 1),
        };
        var status = Build(BackedUpWorld().Agent(1, forged).Agent(2, RecentReport()).Agent(3, RecentReport())).Backup!;
        Assert.Equal((1, "a", null), (status.FullBackupCount, status.LastFull!.Id, status.PublicKey));
    }

    [Fact]
    public void An_agent_report_is_deserialized()
    {
        var report = JsonSerializer.Deserialize(
            """
            {
              "location": "s3://backups/shop", "clusterId": "00000000cafe0000", "active": true,
              "recoverableFrom": "2026-11-23T04:00:00.5+00:00", "recoverableTo": "2026-11-23T11:00:00.25+01:00",
              "older": [ { "from": "2026-11-22T04:00:00+00:00", "until": "2026-11-22T04:00:00+00:00" } ],
              "recoverableRevision": 88, "fullBackups": 3, "incrementalBackups": 40,
              "lastFull": {
                "id": "a", "revision": 80, "time": "2026-11-23T09:00:00+00:00", "bytes": 1000, "storedBytes": 300
              },
              "unusable": [],
              "lastFailure": { "at": "2026-11-23T05:00:00+00:00", "failure": "Unreachable", "message": "no route" },
              "lastVerification": {
                "at": "2026-11-23T05:00:00+00:00", "duration": "00:00:18.5", "revision": 70, "hashCompared": true,
                "problem": "the hash differs"
              }
            }
            """,
            AgentJson.Default.AgentReport
        )!;
        Assert.Equal(
            ("s3://backups/shop", Now.AddMilliseconds(250), 88, 3),
            (report.Location, report.RecoverableTo, report.RecoverableRevision, report.FullBackups)
        );
        Assert.Equal([new RecoveryWindow(Now.AddHours(-30), Now.AddHours(-30))], report.Older!);
        Assert.Equal(new AgentBackup("a", 80, Now.AddHours(-1), 1000, 300), report.LastFull);
        Assert.Equal(("Unreachable", "no route"), (report.LastFailure!.Failure, report.LastFailure.Message));
        Assert.Equal(
            (TimeSpan.FromSeconds(18.5), "the hash differs"),
            (report.LastVerification!.Duration, report.LastVerification.Problem)
        );
    }

    static World CreateWorld(string scenario) =>
        scenario switch
        {
            "no agent responds" => BackedUpWorld(),
            "agents stopped responding, and the last report is old" => BackedUpWorld()
                .Status(status =>
                    status with
                    {
                        Backup = new BackupStatus { RecoverableUntil = World.Now.AddMinutes(-6) },
                    }
                ),
            "agents stopped responding, and the last report is recent" => BackedUpWorld()
                .Status(status =>
                    status with
                    {
                        Backup = new BackupStatus { RecoverableUntil = World.Now.AddMinutes(-4) },
                    }
                ),
            "no backup exists yet" => BackedUpWorld().Agent(1, new AgentReport { ClusterId = "cafe" }),
            "a new cluster rejects its agent" => BackedUpWorld()
                .Status(status => status with { BootstrappedAt = World.Now.AddMinutes(-2) })
                .Agent(1, WithoutMember()),
            "the cluster keeps rejecting its agent" => BackedUpWorld().Agent(1, WithoutMember()),
            "no backup exists, and the credentials are rejected" => BackedUpWorld()
                .Agent(1, new AgentReport())
                .Agent(2, new AgentReport { LastFailure = new AgentFailure(Now, "Denied", "access denied") }),
            "recent" => BackedUpWorld().Agent(1, RecentReport()),
            "one agent is behind and others are not" => BackedUpWorld()
                .Agent(1, RecentReport() with { RecoverableTo = Now.AddHours(-1) })
                .Agent(2, RecentReport())
                .Agent(3, RecentReport()),
            "only the active agent knows that backups are missing" => BackedUpWorld()
                .Agent(1, RecentReport() with { RecoverableTo = Now.AddHours(-1), Active = true })
                .Agent(2, RecentReport()),
            "only the active agent lost access" => BackedUpWorld()
                .Agent(1, AccessDenied() with { Active = true })
                .Agent(2, RecentReport())
                .Agent(3, RecentReport()),
            "all agents lost access except one that claims to be active" => BackedUpWorld()
                .Agent(1, AccessDenied() with { Active = true })
                .Agent(2, AccessDenied())
                .Agent(3, RecentReport() with { Active = true }),
            "verification failed, then passed on another agent" => BackedUpWorld()
                .Agent(1, Verified(Now.AddMinutes(-2), "the hash differs"))
                .Agent(2, Verified(Now.AddMinutes(-1), problem: null)),
            "the recovery point is in the future" => BackedUpWorld()
                .Agent(1, RecentReport() with { RecoverableTo = Now.AddHours(3) }),
            "behind" => BackedUpWorld().Agent(1, RecentReport() with { RecoverableTo = Now.AddHours(-1) }),
            "behind, and the bucket is full" => BackedUpWorld()
                .Agent(
                    1,
                    RecentReport() with
                    {
                        RecoverableTo = Now.AddHours(-1),
                        LastFailure = new AgentFailure(Now.AddMinutes(-1), "Full", "the bucket is full"),
                    }
                ),
            "behind, after a resolved failure" => BackedUpWorld()
                .Agent(
                    1,
                    RecentReport() with
                    {
                        RecoverableTo = Now.AddHours(-1),
                        LastFailure = new AgentFailure(Now.AddHours(-2), "Full", "the bucket is full"),
                    }
                ),
            "all agents reject the new key" => BackedUpWorld().Agent(1, Misconfigured()).Agent(2, Misconfigured()),
            "one agent has not loaded the correct key yet" => BackedUpWorld()
                .Agent(1, Misconfigured())
                .Agent(2, RecentReport()),
            "verification failed" => BackedUpWorld()
                .Agent(
                    1,
                    RecentReport() with
                    {
                        LastVerification = new AgentVerification(
                            Now.AddMinutes(-1),
                            TimeSpan.FromSeconds(1),
                            80,
                            "the hash differs"
                        ),
                    }
                ),
            "verification failed before the latest full backup" => BackedUpWorld()
                .Agent(
                    1,
                    RecentReport() with
                    {
                        LastVerification = new AgentVerification(
                            Now.AddHours(-3),
                            TimeSpan.FromSeconds(1),
                            80,
                            "the hash differs"
                        ),
                    }
                ),
            "not bootstrapped" => new World().TokenAssigned().Spec(WithBackups),
            "invalid" => BackedUpWorld().Spec(InvalidSpecs.Of),
            _ => throw new ArgumentOutOfRangeException(nameof(scenario), scenario, null),
        };

    static World BackedUpWorld() => new World().Bootstrapped(3).Spec(WithBackups);

    static StoreClusterSpec WithBackups(StoreClusterSpec spec) =>
        Scenario.BackedUp(spec, "backups") with
        {
            Backup = Scenario.BackedUp(spec, "backups").Backup! with { RecoveryPointSeconds = 300 },
        };

    /// <summary>Returns the report of an agent that has lost access to the backup target.</summary>
    static AgentReport AccessDenied() =>
        RecentReport() with
        {
            RecoverableTo = Now.AddHours(-1),
            LastFailure = new AgentFailure(Now, "Denied", "access denied"),
        };

    static AgentReport WithoutMember() => new() { LastFailure = new(Now, "Member", "connection reset") };

    static AgentReport Verified(DateTimeOffset at, string? problem) =>
        RecentReport() with
        {
            LastVerification = new AgentVerification(at, TimeSpan.FromSeconds(1), 80, problem),
        };

    /// <summary>Returns the report of an agent whose encryption key has just become unusable.</summary>
    static AgentReport Misconfigured() =>
        RecentReport() with
        {
            RecoverableTo = Now.AddMinutes(-1),
            LastFailure = new AgentFailure(Now, "Misconfigured", "/etc/store/backup/key/key: invalid key file"),
        };

    static AgentReport RecentReport() =>
        new()
        {
            Location = "s3://backups/",
            RecoverableFrom = Now.AddHours(-8),
            RecoverableTo = Now,
            RecoverableRevision = 88,
            FullBackups = 1,
            LastFull = new AgentBackup("a", 80, Now.AddHours(-2), 1000, 300),
        };

    static StoreClusterStatus Build(World world) =>
        StatusReport.Build(Planner.Diagnose(world.View()), world.Plan(), error: null);

    static V1Condition Condition(StoreClusterStatus status) =>
        status.Conditions!.Single(condition => condition.Type == ConditionTypes.BackupReady);
}
