using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.State.EtcdFormat;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>A recovery point has the same keys, leases, users, roles and tenants for as long as it exists.</summary>
[AlsoInSoak(Shard.Models)]
public sealed class WholeStateTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Histories => [.. Seeds.For(fixedCount: 3, newCount: 1, soakCount: 30)];

    [Theory]
    [InlineData(Layout.Files, MergePolicy.MaxRewriteBytes)]
    [InlineData(Layout.Files, 0)]
    [InlineData(Layout.Log, MergePolicy.MaxRewriteBytes)]
    [InlineData(Layout.Log, 0)]
    public async Task A_merge_does_not_bring_a_later_user_into_a_point_in_time(Layout layout, long maxRewriteBytes)
    {
        using var backups = Start(layout, maxRewriteBytes);
        var (time, revision) = await AddAndReplaceUserAsync(backups);
        await MergeAsync(backups);

        foreach (
            var target in new RecoveryTarget[] { new RecoveryTarget.Time(time), new RecoveryTarget.Revision(revision) }
        )
        {
            var restored = await backups.RestoreAsync(target, Token);
            Assert.Equal(["app", "root"], restored.View.Auth.Users.Keys.Order(StringComparer.Ordinal));
            Assert.Equal(86_400, restored.State.FindLease(new(7))!.GrantedSeconds);
            Assert.True((await PlanAsync(backups, target)).IsExact);
        }
    }

    [Theory]
    [InlineData(Layout.Files)]
    [InlineData(Layout.Log)]
    [InlineData(Layout.Merged)]
    public async Task A_revision_keeps_its_first_state_and_the_printed_flags_select_a_later_one(Layout layout)
    {
        using var backups = Start(layout);
        var first = await backups.TakeNextAsync(Token);
        AddUser(backups.Machine, "later");
        var second = await backups.TakeNextAsync(Token);

        var plain = await PlanAsync(backups, new RecoveryTarget.Revision(first.To));
        var latest = await PlanAsync(backups, new RecoveryTarget.Latest());
        var pinned = await backups.RestoreAsync(new RecoveryTarget.Revision(first.To) { AsOf = second.Time }, Token);

        Assert.Equal((first.Time, $"--at {first.To}"), (plain.State.Time, plain.PointFlags));
        Assert.Equal($"--at {first.To} --as-of {second.Time.UtcDateTime:s}Z", latest.PointFlags);
        Assert.Contains("later", pinned.View.Auth.Users.Keys);
    }

    /// <summary>Version 0.1.0 drops the applied indexes. A rewritten backup then has only its last state.</summary>
    [Theory]
    [InlineData(MergePolicy.MaxRewriteBytes, false)]
    [InlineData(0, true)]
    public async Task A_backup_that_the_first_release_has_merged_reports_the_time_of_its_users(
        long maxRewriteBytes,
        bool isExact
    )
    {
        using var backups = Start(Layout.Files, maxRewriteBytes);
        var (time, _) = await AddAndReplaceUserAsync(backups);
        await MergeAsync(backups);
        var merged = (await backups.Catalog.ReadAsync("", Token)).Backups.Single(backup => backup.Level == 1);
        await backups.Target.DeleteAsync(BackupName.ForManifest(merged), Token);
        await backups.Catalog.PublishAsync(
            merged with
            {
                Points = [.. merged.Points.Select(point => point with { AppliedIndex = null })],
                Packed = merged.Packed is { } files
                    ? [.. files.Select(file => file with { AppliedIndex = null })]
                    : null,
            },
            lastPart: default,
            Token
        );

        var plan = await PlanAsync(backups, new RecoveryTarget.Time(time));
        var restored = await backups.RestoreAsync(new RecoveryTarget.Time(time), Token);

        Assert.Equal((isExact, isExact ? time : merged.Time), (plan.IsExact, plan.State.Time));
        Assert.Equal(isExact, restored.View.Auth.Users.ContainsKey("app"));
    }

    /// <summary>Short runs are rewritten or concatenated at random, including runs of merged backups.</summary>
    [Theory]
    [MemberData(nameof(Histories))]
    public async Task Every_point_restores_the_same_state_before_and_after_merges(int seed)
    {
        var random = new Random(seed);
        var upgrade = seed % 3 * 20;
        using var backups = Start(upgrade == 0 ? Layout.Log : Layout.Files);
        List<Manifest> chain = [];
        List<(RecoveryTarget Target, string State)> expected = [];
        var previous = await backups.TakeFullAsync(Token);
        for (var i = 0; i < 40; i++)
        {
            if (i == upgrade)
                (backups.Layout, chain) = (Layout.Log, []);
            for (var step = random.Next(5); step > 0; step--)
                Change(backups.Machine, random);
            var taken = await backups.TakeNextAsync(Token, withHash: false);
            if (random.Next(3) == 0)
            {
                expected.Add((new RecoveryTarget.Time(taken.Time), Describe(backups.Machine.Restored(new(0, false)))));
                var revision = new RecoveryTarget.Revision(random.NextInt64(previous.To, taken.To + 1));
                expected.Add((revision, Describe(await backups.RestoreAsync(revision, Token))));
            }
            previous = taken;
            chain.Add(taken);
            if (chain.Count < 2 || (random.Next(4) > 0 && i < 39))
                continue;
            var start = random.Next(chain.Count - 1);
            // Readers skip the log up to the catalog's end, so only its oldest backups can move there.
            var placement = taken.IsInLog && (start > 0 || random.Next(2) == 0) ? Placement.Log : Placement.Catalog;
            var merged = await backups.MergeAsync(
                new(chain[start..], random.Next(3) > 0) { Placement = placement },
                Token
            );
            chain = taken.IsInLog && !merged.IsInLog ? [] : [.. chain[..start], merged];
        }

        foreach (var (target, state) in expected)
            Assert.Equal((seed, target, state), (seed, target, Describe(await backups.RestoreAsync(target, Token))));
    }

    [Fact]
    public void A_merge_never_drops_a_recovery_point()
    {
        var run = Enumerable
            .Range(0, MergePolicy.RunLength)
            .Select(i =>
                TestManifests.Incremental(i * 1024, (i + 1) * 1024, level: 2) with
                {
                    Points =
                    [
                        .. Enumerable
                            .Range(i * 1024 + 1, 1024)
                            .Select(n => new RecoveryPoint(n, TestManifests.Time(n))),
                    ],
                }
            )
            .ToList();

        Assert.Null(MergePolicy.Next(run));
        Assert.Equal(MergePolicy.RunLength * 1024, MergePolicy.Points(run).Length);
    }

    [Fact]
    public void A_revision_whose_backup_has_expired_does_not_get_the_users_of_a_later_full_backup()
    {
        var full = TestManifests.Full(200, at: 24) with { Previous = 190 };

        Assert.Null(RecoveryPlan.Find([full], new RecoveryTarget.Revision(150), out var reason));
        Assert.Contains("--as-of", reason, StringComparison.Ordinal);
        Assert.NotNull(RecoveryPlan.Find([full], new RecoveryTarget.Revision(150) { AsOf = full.Time }, out _));
        Assert.NotNull(RecoveryPlan.Find([full], new RecoveryTarget.Revision(191), out _));
    }

    [Fact]
    public void Retention_keeps_a_full_backup_that_has_the_only_copy_of_a_state_in_the_window()
    {
        var sole = TestManifests.Full(100, at: 1.1) with { AppliedIndex = 105, Previous = 100 };
        var repeated = sole with { Id = "20261123T014200Z-00000001", Points = [new(100, TestManifests.Time(1.2))] };
        var last = TestManifests.Full(100, at: 1.3) with { AppliedIndex = 109, Previous = 100 };
        Manifest[] backups = [TestManifests.Full(90), TestManifests.Incremental(90, 100, at: 1), sole, repeated, last];

        var policy = RetentionPolicy.Default with { MinFullBackups = 1 };
        Assert.Equal([repeated], Retention.Expired(backups, policy));
    }

    static BackedUpMachine Start(Layout layout, long maxRewriteBytes = MergePolicy.MaxRewriteBytes) =>
        new(target: new MemoryTarget())
        {
            Machine = TenantSteps.Start(),
            Layout = layout,
            MaxRewriteBytes = maxRewriteBytes,
        };

    /// <summary>Returns the point at which the user "app" and a key with a long lease exist.</summary>
    static async Task<(DateTimeOffset Time, long Revision)> AddAndReplaceUserAsync(BackedUpMachine backups)
    {
        var machine = backups.Machine;
        await backups.TakeFullAsync(Token);
        AddUser(machine, "app");
        machine.As(
            "root",
            new()
            {
                LeaseGrant = new() { ID = 7, TTL = 86_400 },
            }
        );
        machine.PutAs("root", "session", lease: 7);
        var point = await backups.TakeNextAsync(Token);
        machine.As("root", new() { UserDelete = new() { Name = "app" } });
        AddUser(machine, "intruder");
        machine.As(
            "root",
            new()
            {
                UserGrantRole = new() { User = "intruder", Role = "root" },
            }
        );
        await backups.TakeNextAsync(Token);
        machine.As("root", new() { LeaseRevoke = new() { ID = 7 } });
        return (point.Time, point.To);
    }

    static State.StoreError AddUser(Machine machine, string name) =>
        machine.As(
            "root",
            new()
            {
                UserAdd = new() { Name = name, Hash = Machine.Text("hash") },
            }
        );

    static async Task MergeAsync(BackedUpMachine backups)
    {
        while (!await backups.MergeAsync(Token))
        {
            backups.Machine.PutAs("root", "other");
            await backups.TakeNextAsync(Token);
        }
    }

    static async Task<RecoveryPlan> PlanAsync(BackedUpMachine backups, RecoveryTarget target) =>
        RecoveryPlanner.Find(await new BackupCatalog(backups.Target, null).ReadAsync("", Token), null, target);

    /// <summary>Applies a random command, which may fail.</summary>
    static void Change(Machine machine, Random random)
    {
        var (user, tenant, lease) = ($"user{random.Next(3)}", $"tenant{random.Next(2)}", random.Next(1, 4));
        var exists = machine.View.Auth.Tenants.Find(tenant) is not null;
        _ = random.Next(10) switch
        {
            0 => AddUser(machine, user),
            1 => machine.As("root", new() { UserDelete = new() { Name = user } }),
            2 => machine.As("root", new() { RoleAdd = new() { Name = user } }),
            3 => machine.As("root", new() { RoleDelete = new() { Role = user } }),
            4 => machine.As(
                "root",
                new()
                {
                    LeaseGrant = new() { ID = lease, TTL = random.Next(100, 1000) },
                }
            ),
            5 => machine.As("root", new() { LeaseRevoke = new() { ID = lease } }),
            6 => exists ? machine.DeleteTenant(tenant) : machine.Create(tenant),
            7 when exists => machine.PutAs(tenant, "key"),
            _ => machine.PutAs("root", $"key{random.Next(4)}", lease: random.Next(4)),
        };
    }

    /// <summary>Returns everything that a snapshot of a restored machine contains.</summary>
    static string Describe(Machine machine)
    {
        using var view = machine.View.Pin();
        var text = new StringBuilder();
        foreach (var bucket in EtcdBackend.Buckets(view))
        foreach (var (key, value) in bucket.Pairs)
            text.AppendLine($"{bucket.Name} {Convert.ToHexString(key.Span)} {Convert.ToHexString(value.Span)}");
        return text.ToString();
    }
}
