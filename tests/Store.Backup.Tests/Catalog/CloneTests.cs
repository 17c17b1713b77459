using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Restore;
using Store.Protocol.Backup;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

/// <summary>Production and its clone have the same writes up to revision 14.</summary>
public sealed class CloneTests
{
    const uint Production = 1,
        Clone = 2;

    static readonly Manifest[] Shared =
    [
        Full(2) with
        {
            Sequence = 1,
        },
        Incremental(2, 14, at: 1) with
        {
            Sequence = 1,
        },
    ];

    static readonly string First = Shared[0].History;

    readonly List<Manifest> backups = [.. Shared];

    CatalogContent Content => new([.. backups], []);

    [Theory]
    [InlineData(Production, Clone)]
    [InlineData(Clone, Production)]
    public async Task Each_side_counts_only_its_own_backups_and_a_restore_requires_a_choice(uint first, uint second)
    {
        await BackUpAsync(first, 20);
        await BackUpAsync(second, 18);
        await BackUpAsync(first, 25);
        await BackUpAsync(second, 30);

        var sets = BackupSet.FindAll(Content);
        Assert.Equal([30, 25], sets.Select(set => set.Revision));
        foreach (var (side, set) in new[] { second, first }.Zip(sets))
        {
            var past = (await LineageAsync(side)).Past(Content).Backups;
            Assert.Equal(backups.Where(backup => Has(side, backup)), past);
            Assert.Equal(past, set.Backups);
            Assert.Equal(side, Plan(set.Id, new RecoveryTarget.Revision(17)).Chain[^1].RevisionChecksum);
        }
        foreach (var id in new[] { null, BackedUpMachine.Incarnation })
        {
            Assert.Equal(14, Plan(id, new RecoveryTarget.Revision(14)).Until);
            foreach (
                var target in new RecoveryTarget[] { new RecoveryTarget.Latest(), new RecoveryTarget.Revision(28) }
            )
            {
                var message = Assert.Throws<BackupException>(() => Plan(id, target)).Message;
                Assert.All(sets, set => Assert.Contains(set.Id, message, StringComparison.Ordinal));
            }
        }
        Assert.Throws<BackupException>(() =>
            RecoveryPlanner.FindByName(Content, "orders", new RecoveryTarget.Latest())
        );
    }

    [Theory]
    [InlineData(14, 4, 1)]
    [InlineData(16, 4, 2)]
    [InlineData(20, 2, 2)]
    [InlineData(16, 2, 1)]
    public void A_forced_copy_is_a_clone_if_the_original_wrote_since_but_not_if_an_upload_was_late(
        long end,
        int at,
        int sets
    )
    {
        var copy = Full(18, at: 3);
        backups.Add(Streamed(Incremental(14, end, at) with { Sequence = 1, AppliedIndex = 30 }, Placement.Slot));
        backups.Add(copy with { History = copy.Id, Sequence = 2, Recovery = "forced", Previous = 14 });

        Assert.Equal(sets, BackupSet.FindAll(Content).Count);
    }

    [Fact]
    public async Task Neither_side_merges_or_expires_what_the_other_one_needs()
    {
        await BackUpAsync(Clone, 20);
        await BackUpAsync(Production, 18);
        await BackUpAsync(Clone, 25);
        await BackUpAsync(Production, 30);

        foreach (var side in new[] { Production, Clone })
        {
            var scope = new CleanupScope(Content, await LineageAsync(side), Time(100));
            var own = backups.Where(backup => backup.RevisionChecksum == side).ToList();
            Assert.Equal(own, scope.Content.Backups.Where(scope.MayRemove));
            Assert.Equal(own, scope.Mergeable);
        }
    }

    [Fact]
    public async Task A_restore_requires_a_choice_although_the_agent_of_production_has_not_seen_the_clone()
    {
        await BackUpAsync(Production, 20);
        await BackUpAsync(Clone, 18);

        var sets = BackupSet.FindAll(Content);
        Assert.Equal([18, 20], sets.Select(set => set.Revision));
        RecoveryTarget[] afterFork =
        [
            new RecoveryTarget.Latest(),
            new RecoveryTarget.Revision(18),
            new RecoveryTarget.Time(backups[^1].Time),
        ];
        foreach (var target in afterFork)
        {
            var message = Assert.Throws<BackupException>(() => Plan(null, target)).Message;
            Assert.All(sets, set => Assert.Contains(set.Id, message, StringComparison.Ordinal));
        }
        Assert.Equal(14, Plan(null, new RecoveryTarget.Revision(14)).Until);
        Assert.Equal(14, Plan(null, new RecoveryTarget.Time(Shared[1].Time)).Until);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(400)]
    public async Task A_clone_never_removes_what_a_stopped_production_needs(int days)
    {
        await BackUpAsync(Production, 20);
        await BackUpAsync(Clone, 18);
        await BackUpAsync(Clone, 19);
        backups[^1] = backups[^1] with { Points = [new(19, Time(days * 24))] };

        var scope = new CleanupScope(Content, await LineageAsync(Clone), Time(days * 24));
        Assert.Equal(backups[^2..], scope.Content.Backups.Where(scope.MayRemove));
    }

    [Fact]
    public async Task A_clone_removes_nothing_while_its_first_full_backup_is_in_progress()
    {
        await BackUpAsync(Production, 20);
        var published = Content;
        await BackUpAsync(Clone, 18);

        var scope = new CleanupScope(published, await LineageAsync(Clone), Time(100));
        Assert.DoesNotContain(scope.Content.Backups, scope.MayRemove);
    }

    [Fact]
    public async Task The_writes_that_a_standby_has_discarded_need_no_choice_and_expire_also_after_its_promotion()
    {
        await BackUpAsync(Production, 20);
        await BackUpAsync(Clone, 18, isStandby: true);
        await BackUpAsync(Clone, 19);

        Assert.Equal(BackedUpMachine.Incarnation, Assert.Single(BackupSet.FindAll(Content)).Id);
        Assert.Equal(19, Plan(null, new RecoveryTarget.Latest()).Until);
        var lineage = await LineageAsync(Clone);
        Assert.DoesNotContain(backups[2], lineage.Past(Content).Backups);
        Assert.False(new CleanupScope(Content, lineage, backups[3].Time).MayRemove(backups[2]));
        Assert.True(new CleanupScope(Content, lineage, Time(100)).MayRemove(backups[2]));
    }

    [Fact]
    public async Task Production_records_a_clone_that_took_its_writes_for_discarded_ones()
    {
        await BackUpAsync(Production, 20);
        await BackUpAsync(Clone, 18, isStandby: true);
        Assert.True((await LineageAsync(Production)).HasUnrecordedClone);
        await BackUpAsync(Production, 25);

        Assert.Equal([25, 18], BackupSet.FindAll(Content).Select(set => set.Revision));
    }

    [Fact]
    public async Task A_clone_does_not_adopt_the_history_that_an_idle_production_has_started()
    {
        await BackUpAsync(Clone, 20);
        await BackUpAsync(Production, 14);

        Assert.Equal(First, (await LineageAsync(Clone)).History);
        Assert.Equal(backups[^1].History, (await LineageAsync(Production)).History);
    }

    [Fact]
    public async Task Both_sides_leave_a_history_that_they_have_extended_at_the_same_time()
    {
        backups.AddRange(Next(Production, Shared[1], 16), Next(Clone, Shared[1], 15));
        foreach (var (side, revision) in new[] { (Production, 17), (Clone, 18), (Production, 19), (Clone, 20) })
            await BackUpAsync(side, revision);

        var sets = BackupSet.FindAll(Content);
        Assert.Equal([20, 19], sets.Select(set => set.Revision));
        Assert.All(sets[0].Backups, backup => Assert.True(Has(Clone, backup)));
        Assert.All(sets[1].Backups, backup => Assert.True(Has(Production, backup)));
    }

    [Fact]
    public async Task Two_agents_of_one_cluster_that_each_start_a_history_are_not_clones()
    {
        backups.Add(Full(14, at: 2) with { History = "other", Sequence = 1 });
        await BackUpAsync(Production, 20);

        Assert.Empty((await LineageAsync(Production)).Forks);
        Assert.Equal(20, Assert.Single(BackupSet.FindAll(Content)).Revision);
    }

    /// <summary>The member either lacks the backup's revision, or has removed it from its history.</summary>
    [Theory]
    [InlineData(14, 1_000, true)]
    [InlineData(1_000, 14, true)]
    [InlineData(1_000, 14, false)]
    public void A_member_that_is_behind_a_backup_is_a_clone(long revision, ulong appliedIndex, bool isStandby)
    {
        var backup = Full(20) with { AppliedIndex = 20 };

        var relation = BackupComparison.Compare(backup, head: null, Member(revision, appliedIndex, isStandby));

        Assert.Equal(Relation.Cloned, relation);
    }

    /// <summary>The member was recovered at revision 14, and has compacted its history since.</summary>
    [Theory]
    [InlineData(14, 0, false, nameof(Relation.Earlier))]
    [InlineData(15, 0, false, nameof(Relation.Cloned))]
    [InlineData(15, 0, true, nameof(Relation.Different))]
    [InlineData(15, 8, false, nameof(Relation.Cloned))]
    [InlineData(15, 8, true, nameof(Relation.Different))]
    public void A_forced_member_is_a_clone_if_it_lacks_writes_that_are_backed_up(
        long revision,
        ulong recovery,
        bool isStandby,
        string expected
    )
    {
        var member = new MemberStatus("", 1, 1_000, 1_000, HasLeader: true, IsLeader: true, IsLearner: false)
        {
            Recoveries = new()
            {
                Items =
                {
                    new Recovery { Id = 7, StartRevision = 14 },
                },
                IsStandby = isStandby,
            },
        };
        var backup = Full(revision) with { Recovery = BackupName.FormatId(recovery) };

        Assert.Equal(expected, $"{BackupComparison.Compare(backup, head: null, member)}");
    }

    RecoveryPlan Plan(string? set, RecoveryTarget target) => RecoveryPlanner.Find(Content, set, target);

    static bool Has(uint side, Manifest backup) => backup.To <= 14 || backup.RevisionChecksum == side;

    /// <summary>Returns what an agent finds when it starts.</summary>
    Task<Lineage> LineageAsync(uint side, bool isStandby = false) =>
        new LineageSearch(new(backups), Lineage.Unknown, backup =>
            Task.FromResult(Has(side, backup) ? Relation.Continued : CompareAtFork(backup, isStandby))
        ).RunAsync();

    /// <summary>
    /// Compares a backup with a member that has never been forced. It has stayed at the fork, or is a standby that has
    /// rejoined a primary with other data.
    /// </summary>
    static Relation CompareAtFork(Manifest backup, bool isStandby) =>
        isStandby
            ? BackupComparison.Compare(backup, new() { AfterChecksum = Clone }, Member(1_000, 1_000, isStandby))
            : BackupComparison.Compare(backup, head: null, Member(14, 14, isStandby));

    static MemberStatus Member(long revision, ulong appliedIndex, bool isStandby) =>
        new("", 1, revision, appliedIndex, HasLeader: true, IsLeader: true, IsLearner: false)
        {
            Recoveries = new() { IsStandby = isStandby },
        };

    async Task BackUpAsync(uint side, long revision, bool isStandby = false)
    {
        var lineage = await LineageAsync(side, isStandby);
        var backup = lineage.End is { } end
            ? Next(side, end, revision)
            : Full(revision, at: backups.Count) with
            {
                Previous = 14,
            };
        backups.Add(
            backup with
            {
                History = lineage.History ?? backup.Id,
                Sequence = lineage.End?.Sequence ?? backups.Max(other => other.Sequence) + 1,
                RevisionChecksum = side,
                ClusterName = "orders",
                Forks = [.. lineage.Forks],
            }
        );
    }

    Manifest Next(uint side, Manifest end, long revision) =>
        Incremental(end.To, revision, at: backups.Count) with
        {
            History = end.History,
            Sequence = end.Sequence,
            RevisionChecksum = side,
        };
}
