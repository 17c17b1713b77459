using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Restore;
using Xunit;

namespace Operator.Tests;

/// <summary>What a StoreRestore says and does next.</summary>
public sealed class RestoreRunTests
{
    const string Words = "orders@epoch=1",
        Old = "20261123T080000Z-00000002",
        New = "20261123T100000Z-00000001";
    static readonly DateTimeOffset Now = new(World.Now);

    [Theory]
    [InlineData("no cluster", "there is no StoreCluster orders")]
    [InlineData("not formed", "has not formed yet")]
    [InlineData("paused", "take spec.paused away")]
    [InlineData("another one", "StoreRestore first of StoreCluster orders is under way; it is waited for. Deleting it")]
    [InlineData("no backups", "has no spec.backup to take the safety backup with")]
    [InlineData("no backups and no safety", "has no backups of its own")]
    [InlineData("unknown StoreBackup", "there is no StoreBackup monday")]
    [InlineData("failed StoreBackup", "StoreBackup monday failed: the bucket is full")]
    [InlineData("in the future", "which is in the future")]
    [InlineData("before the first", "make another StoreRestore with that backupSetID")]
    [InlineData(
        "no longer kept",
        "the state of 2026-11-20T14:00:00Z is not kept; the nearest that are, are of 2026-11-19T22:00:00Z and"
            + " 2026-11-20T22:00:00Z: make another"
    )]
    [InlineData("before what stands alone", "is of 2026-11-19T22:00:00Z, and spec.time is 2026-11-18T14:00:00Z")]
    [InlineData("not backed up yet", "only what was until")]
    [InlineData("parts of all backups are gone", "the cluster has no backups yet")]
    [InlineData("revision too new", "revision 91 is not backed up; the newest that is, is 90")]
    [InlineData("no private key", "make another StoreRestore with the Secret that does in encryptionKeySecret")]
    public void What_it_waits_for_or_what_is_wrong_is_said_and_nothing_is_done_though_it_is_confirmed(
        string situation,
        string words
    )
    {
        var (spec, cluster, around) = (
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Words,
            },
            BackedUp(),
            Around()
        );
        var bucket = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "elsewhere" } };
        StoreBackup Monday(StoreBackupStatus status) =>
            new()
            {
                Metadata = new V1ObjectMeta { Name = "monday" },
                Spec = new StoreBackupSpec { ClusterRef = new() { Name = "orders" } },
                Status = status,
            };
        switch (situation)
        {
            case "no cluster":
                around = around with { Cluster = null };
                break;
            case "not formed":
                around = around with
                {
                    Cluster = new World().Named().Spec(one => Scenario.BackedUp(one, "backups")).Cluster(),
                };
                break;
            case "paused":
                around = around with { Cluster = cluster with { Spec = cluster.Spec with { Paused = true } } };
                break;
            case "another one":
                around = around with { Other = "first" };
                break;
            case "no backups":
                around = around with { Cluster = new World().Formed(3).Cluster() };
                break;
            case "no backups and no safety":
                (around, spec) = (
                    around with
                    {
                        Cluster = new World().Formed(3).Cluster(),
                    },
                    spec with
                    {
                        SafetyBackup = StoreRestoreSpec.None,
                    }
                );
                break;
            case "unknown StoreBackup":
                spec = spec with { BackupRef = new() { Name = "monday" } };
                break;
            case "failed StoreBackup":
                (around, spec) = (
                    around with
                    {
                        Named = Monday(
                            new StoreBackupStatus { Phase = StoreBackupStatus.Failed, Message = "the bucket is full" }
                        ),
                    },
                    spec with
                    {
                        BackupRef = new() { Name = "monday" },
                    }
                );
                break;
            case "in the future":
                spec = spec with { Time = "2026-11-23T10:00:01Z" };
                break;
            case "before the first":
                around = around with
                {
                    Cluster = cluster with
                    {
                        Status = cluster.Status! with
                        {
                            Restoration = new RestorationStatus
                            {
                                Name = "first",
                                Uid = "uid",
                                FormerClusterId = "beef",
                            },
                        },
                    },
                };
                spec = spec with { Time = "2026-11-23T07:59:59Z" };
                break;
            case "no longer kept":
                (around, spec) = (WithOlder(around), spec with { Time = "2026-11-20T15:00:00+01:00" });
                break;
            case "before what stands alone":
                (around, spec) = (WithOlder(around), spec with { Time = "2026-11-18T14:00:00Z" });
                break;
            case "not backed up yet":
                spec = spec with { Time = "2026-11-23T09:59:56Z" };
                break;
            case "parts of all backups are gone":
                around = around with
                {
                    Agents = around.Agents.ToDictionary(
                        agent => agent.Key,
                        agent =>
                            agent.Value.Turn
                                ? agent.Value with
                                {
                                    RecoverableFrom = null,
                                    RecoverableTo = null,
                                }
                                : agent.Value
                    ),
                };
                break;
            case "revision too new":
                spec = spec with { Revision = 91 };
                break;
            case "no private key":
                around = around with { Cluster = ForPublicKey() };
                break;
        }

        var run = RestoreRun.Decide(Restore(spec), around, World.Now);
        Assert.Equal((StoreRestoreStatus.Pending, null, null), (run.Status.Phase, run.Ask, run.Status.StartedAt));
        Assert.Contains(words, run.Status.Message, StringComparison.Ordinal);
        Assert.Same(
            run.Status.Conditions,
            RestoreRun.Decide(Restore(spec, run.Status), around, World.Now).Status.Conditions
        );
    }

    [Theory]
    [InlineData(null)]
    [InlineData("orders@epoch=2")]
    [InlineData("order@epoch=1")]
    public void It_says_what_would_be_lost_and_which_words_confirm_it_and_takes_no_others(string? said)
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Time = "2026-11-23T09:00:00Z",
                    Confirm = said,
                }
            ),
            Around(),
            World.Now
        );
        Assert.Equal(
            (StoreRestoreStatus.AwaitingConfirmation, 2, 90L, "cafe", null),
            (
                run.Status.Phase,
                run.Status.EpochAfter,
                run.Status.CurrentRevision,
                run.Status.ClusterId,
                run.Status.StartedAt
            )
        );
        Assert.StartsWith($"set spec.confirm to {Words}", run.Status.Message, StringComparison.Ordinal);
        Assert.Contains(
            "the state of 2026-11-23T09:00:00Z. It is at revision 90 now; what was written after that is lost"
                + " to it, and kept in a backup that is taken first",
            run.Status.Message,
            StringComparison.Ordinal
        );
        Assert.Null(run.Status.Conditions);
    }

    /// <summary>Velero copied the cluster with its volumes, and both have their backups in one bucket.</summary>
    [Fact]
    public void Its_own_backups_are_named_by_what_a_copy_of_it_does_not_have()
    {
        const string Incarnation = "5b0e7c1d92a4f863";
        var around = Around();
        around = around with
        {
            Agents = around.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value with { Folder = $"000000000000cafe-{Incarnation}" }
            ),
        };
        var spec = new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } };
        var source = RestoreRun.Decide(Restore(spec), around, World.Now).Status.Source!;
        Assert.Equal(Incarnation, source.BackupSetId);
        // What they reach is known all the same.
        Assert.NotNull(RestorePlan.Beyond(source with { Revision = 91 }, around));
    }

    [Theory]
    [InlineData("2026-11-19T22:00:00Z")]
    [InlineData("2026-11-20T22:03:00Z")]
    [InlineData("2026-11-21T12:00:00Z")]
    [InlineData("2026-11-23T08:00:00Z")]
    public void A_single_moment_from_before_can_be_gone_back_to(string time)
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Time = time,
                }
            ),
            WithOlder(Around()),
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
    }

    [Fact]
    public void An_ambiguous_time_is_rejected_before_the_cluster_is_stopped()
    {
        var time = new DateTimeOffset(2026, 11, 23, 9, 0, 0, TimeSpan.Zero);
        var around = Around();
        around = around with
        {
            Agents = around.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value with { Ambiguous = [new(time.AddMinutes(-1), time.AddMinutes(1), 41, 57)] }
            ),
        };
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = "2026-11-23T09:00:00Z",
        };
        var status = RestoreRun.Decide(Restore(spec), around, World.Now).Status;
        Assert.NotEqual(StoreRestoreStatus.AwaitingConfirmation, status.Phase);
        Assert.Contains("from 41 to 57", status.Message, StringComparison.Ordinal);
    }

    /// <summary>Two moments, and half a day.</summary>
    static RestoreContext WithOlder(RestoreContext around)
    {
        DateTimeOffset night = new(2026, 11, 19, 22, 0, 0, TimeSpan.Zero);
        List<RecoveryWindow> older =
        [
            new(night, night),
            new(night.AddDays(1), night.AddDays(1)),
            new(night.AddDays(1.5), night.AddDays(2)),
        ];
        return around with
        {
            Agents = around.Agents.ToDictionary(agent => agent.Key, agent => agent.Value with { Older = older }),
        };
    }

    [Fact]
    public void Words_of_a_former_epoch_confirm_nothing()
    {
        var cluster = BackedUp();
        var later = Around() with { Cluster = cluster with { Status = cluster.Status! with { Epoch = 2 } } };
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Confirm = Words,
                }
            ),
            later,
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
        Assert.Contains("orders@epoch=2 (it is orders@epoch=1 now)", run.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Confirmed_it_takes_the_safety_backup_and_then_only_is_the_cluster_asked()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Words,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), Around(), World.Now);
        Assert.Equal(
            (StoreRestoreStatus.TakingSafetyBackup, World.Now, null),
            (confirmed.Status.Phase, confirmed.Status.StartedAt, confirmed.Ask)
        );
        var begun = RestoreRun.Decide(Restore(spec, confirmed.Status), Around(), World.Now);
        Assert.Equal((Old, null), (begun.Status.SafetyBackup!.After, begun.Ask));
        Assert.Equal(
            new MemberName("orders", 2),
            RestoreRun.Decide(Restore(spec, begun.Status), Around(), World.Now).Ask
        );
        var taken = RestoreRun.Decide(Restore(spec, begun.Status), Around(New), World.Now).Status;
        Assert.Equal(
            (StoreRestoreStatus.Restoring, New, "s3://backups/"),
            (taken.Phase, taken.SafetyBackup!.Id, taken.SafetyBackup.Location)
        );
        var source = taken.Source!;
        Assert.Equal(
            ("backups", "cafe", null, null),
            (source.From!.S3!.Bucket, source.BackupSetId, source.Time, source.Revision)
        );
    }

    [Fact]
    public void Parts_that_are_found_missing_while_the_safety_backup_is_taken_stop_it_before_the_cluster_is()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Time = "2026-11-23T09:00:00Z",
            Confirm = Words,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), Around(), World.Now).Status;
        var begun = RestoreRun.Decide(Restore(spec, confirmed), Around(), World.Now).Status;
        var around = Around(New);
        var lost = around with
        {
            Agents = around.Agents.ToDictionary(
                agent => agent.Key,
                agent => agent.Value.Turn ? agent.Value with { RecoverableFrom = Now } : agent.Value
            ),
        };
        var run = RestoreRun.Decide(Restore(spec, begun), lost, World.Now);
        Assert.Equal((StoreRestoreStatus.TakingSafetyBackup, null), (run.Status.Phase, run.Ask));
        Assert.StartsWith("nothing was changed yet: the oldest backup", run.Status.Message, StringComparison.Ordinal);
        Assert.Equal(
            StoreRestoreStatus.Restoring,
            RestoreRun.Decide(Restore(spec, run.Status), around, World.Now).Status.Phase
        );
    }

    [Fact]
    public void A_safety_backup_that_fails_ends_it_with_nothing_changed()
    {
        var run = RestoreRun.Decide(TakingSafetyBackup(), Around(), World.Now.AddHours(2));
        Assert.Equal(StoreRestoreStatus.Failed, run.Status.Phase);
        Assert.Contains(
            "the safety backup failed, and nothing was changed",
            run.Status.Message,
            StringComparison.Ordinal
        );
        Assert.Same(
            run.Status,
            RestoreRun.Decide(TakingSafetyBackup() with { Status = run.Status }, Around(), World.Now.AddDays(1)).Status
        );
    }

    [Fact]
    public void When_it_has_succeeded_it_says_how_to_go_forward_again()
    {
        var (restore, cluster) = (TakingSafetyBackup(), BackedUp());
        var taken = RestoreRun.Decide(restore, Around(New), World.Now).Status;
        var restored = cluster with
        {
            Status = cluster.Status! with
            {
                ClusterId = "beef",
                Restoration = new RestorationStatus { Name = "back", Uid = restore.Metadata.Uid },
                Conditions =
                [
                    new V1Condition
                    {
                        Type = ConditionTypes.Ready,
                        Status = "True",
                        ObservedGeneration = cluster.Metadata.Generation,
                    },
                ],
            },
        };
        var run = RestoreRun.Decide(restore with { Status = taken }, Around() with { Cluster = restored }, World.Now);
        Assert.Equal(StoreRestoreStatus.Succeeded, run.Status.Phase);
        Assert.EndsWith(
            "run kubectl storecluster restore orders --backup-set cafe -n shop",
            run.Status.Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>All members may be down.</summary>
    [Fact]
    public void A_safety_backup_that_is_taken_if_possible_is_not_waited_for_without_end()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Words,
            SafetyBackup = StoreRestoreSpec.IfPossible,
        };
        var silent = Around() with { Agents = new Dictionary<MemberName, AgentReport>() };
        var confirmed = Restore(spec, RestoreRun.Decide(Restore(spec), silent, World.Now).Status);
        string? After(int seconds) => RestoreRun.Decide(confirmed, silent, World.Now.AddSeconds(seconds)).Status.Phase;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, After(3599));
        Assert.Equal(StoreRestoreStatus.Restoring, After(3600));
    }

    [Fact]
    public void A_suspended_cluster_is_not_taken_back_without_its_safety_backup_however_long_it_sleeps()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Words,
            SafetyBackup = StoreRestoreSpec.IfPossible,
        };
        var (cluster, silent) = (BackedUp(), Around() with { Agents = new Dictionary<MemberName, AgentReport>() });
        var asleep = silent with { Cluster = cluster with { Spec = cluster.Spec with { Suspend = true } } };
        var confirmed = RestoreRun.Decide(Restore(spec), Around(), World.Now).Status;
        var waiting = RestoreRun.Decide(Restore(spec, confirmed), asleep, World.Now.AddDays(1)).Status;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, waiting.Phase);
        Assert.Contains("take spec.suspend away", waiting.Message, StringComparison.Ordinal);
        // Its agents answer a little later than it is woken.
        var woken = RestoreRun.Decide(Restore(spec, waiting), silent, World.Now.AddDays(2)).Status;
        Assert.Equal((StoreRestoreStatus.TakingSafetyBackup, World.Now.AddDays(2)), (woken.Phase, woken.StartedAt));
    }

    /// <summary>A namespace is saved with a StoreRestore that failed or was given up, and restored later.</summary>
    [Theory]
    [InlineData(Words, StoreRestoreStatus.Failed)]
    [InlineData(null, StoreRestoreStatus.AwaitingConfirmation)]
    public void What_Velero_brings_back_was_confirmed_for_another_time(string? confirm, string phase)
    {
        var restore = Restore(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = confirm,
            }
        );
        restore.Metadata.Labels = new Dictionary<string, string> { ["velero.io/restore-name"] = "monday" };
        var status = RestoreRun.Decide(restore, Around(), World.Now).Status;
        Assert.Equal(phase, status.Phase);
        if (confirm is not null)
            return;
        // Who confirms it now means it.
        var confirmed = restore with { Spec = restore.Spec with { Confirm = Words }, Status = status };
        Assert.Equal(
            StoreRestoreStatus.TakingSafetyBackup,
            RestoreRun.Decide(confirmed, Around(), World.Now).Status.Phase
        );
    }

    [Fact]
    public void That_the_safety_backup_cannot_be_asked_for_is_said_with_the_reason()
    {
        var run = RestoreRun.Decide(
            TakingSafetyBackup(),
            Around() with
            {
                Refused = "403 Forbidden: secrets",
            },
            World.Now
        );
        Assert.Contains("403 Forbidden: secrets", run.Status.Message, StringComparison.Ordinal);
        Assert.NotNull(run.Ask);
    }

    [Fact]
    public void Without_a_safety_backup_the_cluster_is_asked_at_once_also_when_nobody_answers()
    {
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Confirm = Words,
                    SafetyBackup = StoreRestoreSpec.None,
                }
            ),
            Around() with
            {
                Agents = new Dictionary<MemberName, AgentReport>(),
            },
            World.Now
        );
        Assert.Equal(StoreRestoreStatus.Restoring, run.Status.Phase);
    }

    [Fact]
    public void A_StoreBackup_by_name_brings_its_location_id_and_revision()
    {
        var source = new BackupSource
        {
            Target = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = "elsewhere" } },
            EncryptionKeySecret = new BackupKeyReference { Name = "key" },
        };
        var named = new StoreBackup
        {
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "gone" } },
            Status = new StoreBackupStatus
            {
                Phase = StoreBackupStatus.Succeeded,
                BackupSetId = "beef",
                Revision = 7,
                Source = source,
            },
        };
        var run = RestoreRun.Decide(
            Restore(
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    BackupRef = new() { Name = "monday" },
                }
            ),
            Around() with
            {
                Named = named,
            },
            World.Now
        );
        Assert.Equal(
            (StoreRestoreStatus.AwaitingConfirmation, "beef", 7, "key"),
            (
                run.Status.Phase,
                run.Status.Source!.BackupSetId,
                run.Status.Source.Revision,
                run.Status.Source.EncryptionKeySecret!.Name
            )
        );
    }

    [Fact]
    public void One_whose_epoch_another_has_begun_fails_and_has_done_nothing()
    {
        var run = ConfirmedBefore(status =>
            status with
            {
                Epoch = 2,
                Restoration = new RestorationStatus { Name = "other", Uid = "other" },
            }
        );
        Assert.Equal(StoreRestoreStatus.Failed, run.Status.Phase);
        Assert.Contains("was begun by StoreRestore other", run.Status.Message, StringComparison.Ordinal);
    }

    /// <summary>Of the same name, and at the same epoch.</summary>
    [Theory]
    [InlineData(StoreRestoreStatus.Pending)]
    [InlineData(StoreRestoreStatus.TakingSafetyBackup)]
    [InlineData(StoreRestoreStatus.Restoring)]
    public void One_whose_cluster_was_made_anew_after_it_was_confirmed_fails_and_has_done_nothing(string phase)
    {
        var (spec, paused) = (
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Words,
                SafetyBackup =
                    phase == StoreRestoreStatus.Restoring ? StoreRestoreSpec.None : StoreRestoreSpec.Required,
            },
            BackedUp()
        );
        var first = Around() with
        {
            Cluster =
                phase == StoreRestoreStatus.Pending
                    ? paused with
                    {
                        Spec = paused.Spec with { Paused = true },
                    }
                    : paused,
        };
        var waiting = RestoreRun.Decide(Restore(spec), first, World.Now).Status;
        Assert.Equal(phase, waiting.Phase);
        foreach (var gone in new[] { true, false })
        {
            // It may have been seen while there was none.
            var between =
                gone && phase == StoreRestoreStatus.Pending
                    ? RestoreRun.Decide(Restore(spec, waiting), Around() with { Cluster = null }, World.Now).Status
                    : waiting;
            var run = RestoreRun.Decide(Restore(spec, between), Around() with { Cluster = Anew() }, World.Now);
            Assert.Equal((StoreRestoreStatus.Failed, null), (run.Status.Phase, run.Ask));
            Assert.Contains(
                "StoreCluster orders was made anew after this was confirmed. Nothing was done for the new one;"
                    + " make another",
                run.Status.Message,
                StringComparison.Ordinal
            );
        }
    }

    /// <summary>Nobody had looked at it before: it was applied while no operator ran, or before there was any
    /// StoreCluster.</summary>
    [Fact]
    public void One_that_was_made_with_its_confirmation_before_its_cluster_fails()
    {
        var restore = Restore(
            new StoreRestoreSpec
            {
                ClusterRef = new() { Name = "orders" },
                Confirm = Words,
            }
        );
        restore.Metadata.CreationTimestamp = World.Now.AddHours(-2);
        var cluster = BackedUp();
        cluster.Metadata.CreationTimestamp = World.Now.AddHours(-1);
        Assert.Equal(
            StoreRestoreStatus.Failed,
            RestoreRun.Decide(restore, Around() with { Cluster = cluster }, World.Now).Status.Phase
        );
        cluster.Metadata.CreationTimestamp = World.Now.AddHours(-3);
        Assert.Equal(
            StoreRestoreStatus.TakingSafetyBackup,
            RestoreRun.Decide(restore, Around() with { Cluster = cluster }, World.Now).Status.Phase
        );
    }

    [Fact]
    public void One_that_was_not_confirmed_yet_is_planned_for_the_new_cluster_and_can_be()
    {
        var asked = RestoreRun
            .Decide(Restore(new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } }), Around(), World.Now)
            .Status;
        var again = RestoreRun
            .Decide(
                Restore(new StoreRestoreSpec { ClusterRef = new() { Name = "orders" } }, asked),
                Around() with
                {
                    Cluster = Anew(),
                },
                World.Now
            )
            .Status;
        Assert.Equal((StoreRestoreStatus.AwaitingConfirmation, "uid-2"), (again.Phase, again.ClusterUid));
        var confirmed = RestoreRun
            .Decide(
                Restore(
                    new StoreRestoreSpec
                    {
                        ClusterRef = new() { Name = "orders" },
                        Confirm = Words,
                    },
                    again
                ),
                Around() with
                {
                    Cluster = Anew(),
                },
                World.Now
            )
            .Status;
        Assert.Equal(StoreRestoreStatus.TakingSafetyBackup, confirmed.Phase);
    }

    [Fact]
    public void What_keeps_the_cluster_from_being_taken_back_is_said()
    {
        var run = ConfirmedBefore(status =>
            status with
            {
                Blocked =
                [
                    new BlockedStatus
                    {
                        Rule = RuleId.Validate,
                        Reason = Reason.InvalidSpec,
                        Message = "spec.auth.rootSecret is missing",
                    },
                ],
            }
        );
        Assert.Equal(
            (
                StoreRestoreStatus.Restoring,
                "StoreCluster orders cannot be taken back yet: spec.auth.rootSecret is missing"
            ),
            (run.Status.Phase, run.Status.Message)
        );
    }

    [Fact]
    public void A_safety_backup_of_a_cluster_that_is_gone_is_not_waited_for()
    {
        var run = RestoreRun.Decide(TakingSafetyBackup(), Around() with { Cluster = null }, World.Now);
        Assert.Equal(
            (StoreRestoreStatus.Failed, "StoreCluster orders is gone"),
            (run.Status.Phase, run.Status.Message)
        );
    }

    /// <summary>The pass after it was confirmed, where the StoreCluster's status has become another in
    /// between.</summary>
    static RestoreRun ConfirmedBefore(Func<StoreClusterStatus, StoreClusterStatus> change)
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Words,
            SafetyBackup = StoreRestoreSpec.None,
        };
        var asked = RestoreRun.Decide(Restore(spec), Around(), World.Now).Status;
        var cluster = BackedUp();
        return RestoreRun.Decide(
            Restore(spec, asked),
            Around() with
            {
                Cluster = cluster with { Status = change(cluster.Status!) },
            },
            World.Now
        );
    }

    /// <summary>The words that confirm it name no member, and the best one may be late with an answer.</summary>
    [Fact]
    public void A_repair_goes_on_with_the_member_that_was_shown_or_asks_again()
    {
        var asked = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
        };
        StoreRestoreStatus Next(StoreRestoreStatus? before, string? confirm, IReadOnlyList<SurvivorStatus> survivors) =>
            RestoreRun
                .Decide(
                    Restore(asked with { Confirm = confirm }, before),
                    Around() with
                    {
                        Cluster = new World()
                            .Formed(5)
                            .Status(status => status with { Survivors = survivors })
                            .Cluster(),
                    },
                    World.Now
                )
                .Status;
        var (first, second) = (
            new SurvivorStatus { Name = "orders-1", Revision = 3000 },
            new SurvivorStatus { Name = "orders-2", Revision = 5000 }
        );
        var shown = Next(null, null, [second, first]);
        Assert.Equal("orders-2", shown.Member);
        var silent = Next(shown, Words, []);
        Assert.Equal(StoreRestoreStatus.Pending, silent.Phase);
        var other = Next(silent, Words, [first]);
        Assert.Equal((StoreRestoreStatus.AwaitingConfirmation, "orders-2"), (other.Phase, other.Member));
        Assert.StartsWith("orders-2 was confirmed", other.Message, StringComparison.Ordinal);
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, Next(other, Words, [first]).Phase);
        var back = Next(other, Words, [second, first]);
        Assert.Equal((StoreRestoreStatus.Restoring, "orders-2"), (back.Phase, back.Member));
        var again = Next(Next(other, null, [first]), Words, [first]);
        Assert.Equal((StoreRestoreStatus.Restoring, "orders-1"), (again.Phase, again.Member));
    }

    /// <summary>Such as with expired certificates: a repair would give up members that are there.</summary>
    [Theory]
    [InlineData(1, StoreRestoreStatus.AwaitingConfirmation)]
    [InlineData(2, StoreRestoreStatus.Pending)]
    public void While_a_quorum_answers_and_has_no_leader_nobody_is_given_up(int answering, string phase)
    {
        var cluster = new World()
            .Formed(3)
            .Status(status =>
                status with
                {
                    Voters = 3,
                    Survivors =
                    [
                        .. Enumerable
                            .Range(1, answering)
                            .Select(number => new SurvivorStatus { Name = $"orders-{number}" }),
                    ],
                }
            )
            .Cluster();
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
        };
        var status = RestoreRun.Decide(Restore(spec), Around() with { Cluster = cluster }, World.Now).Status;
        Assert.Equal(phase, status.Phase);
        Assert.Equal(
            phase == StoreRestoreStatus.Pending,
            status.Message!.Contains("CertificatesReady", StringComparison.Ordinal)
        );
        // Nobody is known to be lost: an image may be missing.
        Assert.Equal(
            phase == StoreRestoreStatus.AwaitingConfirmation,
            status.Message?.Contains("enough of them are not lost", StringComparison.Ordinal) == true
        );
    }

    /// <summary>One is left to stop, and the others are as well as it is.</summary>
    [Fact]
    public void Who_was_only_stopped_is_not_given_up()
    {
        var cluster = new World()
            .Formed(3)
            .Spec(spec => spec with { Suspend = true })
            .Status(status => status with { Voters = 3, Survivors = [new SurvivorStatus { Name = "orders-1" }] })
            .Cluster();
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Member = StoreRestoreSpec.Best,
            Confirm = Words,
        };
        var status = RestoreRun.Decide(Restore(spec), Around() with { Cluster = cluster }, World.Now).Status;
        Assert.Equal(StoreRestoreStatus.Pending, status.Phase);
        Assert.Contains("take spec.suspend away", status.Message, StringComparison.Ordinal);
    }

    static StoreRestore TakingSafetyBackup()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            Confirm = Words,
        };
        var confirmed = RestoreRun.Decide(Restore(spec), Around(), World.Now).Status;
        return Restore(spec, RestoreRun.Decide(Restore(spec, confirmed), Around(), World.Now).Status);
    }

    static StoreRestore Restore(StoreRestoreSpec spec, StoreRestoreStatus? status = null) =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = "back",
                NamespaceProperty = World.Namespace,
                Uid = "restore-1",
            },
            Spec = spec,
            Status = status,
        };

    static StoreCluster Anew()
    {
        var cluster = BackedUp();
        cluster.Metadata.Uid = "uid-2";
        return cluster;
    }

    [Fact]
    public void Backups_for_a_public_key_are_restored_with_the_Secret_that_has_the_private_one()
    {
        var spec = new StoreRestoreSpec
        {
            ClusterRef = new() { Name = "orders" },
            EncryptionKeySecret = new BackupKeyReference { Name = "private" },
        };
        var run = RestoreRun.Decide(Restore(spec), Around() with { Cluster = ForPublicKey() }, World.Now);
        Assert.Equal(StoreRestoreStatus.AwaitingConfirmation, run.Status.Phase);
        Assert.Equal("private", run.Status.Source!.EncryptionKeySecret!.Name);
    }

    /// <summary>Its agents have the public key alone.</summary>
    static StoreCluster ForPublicKey()
    {
        var cluster = BackedUp();
        return cluster with
        {
            Spec = cluster.Spec with
            {
                Backup = cluster.Spec.Backup! with { EncryptionKeySecret = new BackupKeyReference { Name = "public" } },
            },
            Status = cluster.Status! with { Backup = new BackupStatus { PublicKey = "0123456789abcdef" } },
        };
    }

    static StoreCluster BackedUp() => new World().Formed(3).Spec(spec => Scenario.BackedUp(spec, "backups")).Cluster();

    static RestoreContext Around(string full = Old) =>
        new(
            BackedUp(),
            Named: null,
            Other: null,
            Enumerable
                .Range(1, 3)
                .ToDictionary(
                    number => new MemberName("orders", number),
                    number => new AgentReport
                    {
                        Location = "s3://backups/",
                        ClusterId = "cafe",
                        Turn = number == 2,
                        RecoverableFrom = Now.AddHours(-2),
                        RecoverableTo = Now.AddSeconds(-5),
                        RecoverableRevision = 90,
                        LastFull = new AgentBackup(full, 80, full == Old ? Now.AddHours(-2) : Now, 1000, 300),
                    }
                )
        );
}
