using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Testing.LoopbackShadow;

namespace EndToEnd.Tests;

/// <summary>Tests a shadow without a backup agent against a real etcd.</summary>
public sealed class ShadowTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_shadow_has_the_revisions_of_etcd_and_survives_restarts_of_both_without_a_copy()
    {
        await using var shadow = await CreateAsync(flags: "--shadow-verification-interval=1s");
        await MigrationTests.FillAsync(shadow.Etcd[0], seed: 1);
        await shadow.StartAsync();
        await DeleteAsync(shadow, "first");
        await shadow.UntilCurrentAsync();

        shadow.Member.Kill();
        var last = await shadow.PutAsync("while the shadow is down");
        await shadow.StartAsync();
        shadow.Etcd[0].Kill();
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);
        Assert.Equal(1, (await shadow.RunAsync("standby status --check")).ExitCode);
        Assert.Equal(last, (await ReadAsync(shadow.Member)).Header.Revision);
        shadow.StartEtcd(shadow.Etcd[0]);
        await shadow.Etcd.WaitUntilReadyAsync(Token);
        await shadow.UntilCurrentAsync();
        var compacted = await MigrationTests.FillAsync(shadow.Etcd[0], seed: 2);

        var status = await shadow.RequireEqualAsync();
        Assert.Equal([EpochCause.Shadow], status.Epochs.Select(epoch => epoch.Cause));
        for (var revision = compacted; revision <= status.Header.Revision; revision++)
            Assert.Equal(
                (await ReadAsync(shadow.Etcd[0], revision)).Kvs,
                (await ReadAsync(shadow.Member, revision)).Kvs
            );
        await shadow.UntilAsync(now => now.Cluster.Link.Verification?.Revision == status.Header.Revision);
        Assert.Equal(
            status.Header.Revision,
            await shadow.Member.MetricAsync("storecluster_replication_verified_revision{tenant=\"\"}")
        );
        Assert.Contains("first", (await shadow.RunAsync("history first --deleted")).Succeeded().Output);
        var write = await Assert.ThrowsAsync<RpcException>(() => PutAsync(shadow.Member));
        Assert.Equal(StatusCode.Unavailable, write.StatusCode);
        Assert.Contains(shadow.Member.ClientUrl, (await shadow.RunAsync("erase-history --yes")).Succeeded().Output);
        Assert.Equal(status.Header.Revision, (await ReadAsync(shadow.Etcd[0], compacted)).Header.Revision);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task The_history_commands_reject_a_restore_of_keys_before_its_plan_and_warn_when_etcd_is_lost()
    {
        await using var shadow = await CreateAsync();
        await shadow.StartAsync();
        var before = await shadow.PutAsync("key", "old");
        await shadow.PutAsync("key", "new");
        await shadow.UntilCurrentAsync();

        foreach (var line in (string[])[$"restore key --at {before} --yes", $"revert {before + 1} --yes"])
        {
            var rejected = await shadow.RunAsync(line);
            Assert.Equal((1, ""), (rejected.ExitCode, rejected.Output));
            Assert.Contains("store show", rejected.Error);
        }
        Assert.Equal("", (await shadow.RunAsync($"show key --at {before}")).Succeeded().Error);

        shadow.Etcd[0].Kill();
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);
        var shown = (await shadow.RunAsync($"show key --at {before}")).Succeeded();
        Assert.Equal("old", shown.Output.Trim());
        Assert.Contains("store standby status", shown.Error);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_shadow_follows_and_replaces_etcd_3_4()
    {
        await using var shadow = await CreateAsync(etcdProgram: Binaries.Etcd34Server);
        await shadow.StartAsync();
        await MigrationTests.FillAsync(shadow.Etcd[0], seed: 1);

        await shadow.RequireEqualAsync();

        (await shadow.RunAsync("standby promote")).Succeeded();
        await PutAsync(shadow.Member);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task The_copy_is_rate_limited_and_waits_for_a_sufficient_quota()
    {
        await using var shadow = await CreateAsync(flags: "--shadow-rate-limit=2MiB");
        for (var i = 0; i < 6; i++)
            await shadow.PutAsync($"large/{i}", new string('x', 1 << 20));
        await shadow.SaveEtcdAsync(); // Makes etcd commit the writes to its file.
        shadow.Member.Start("--quota-backend-bytes=1000000");
        await shadow.Member.WaitUntilListeningAsync(Token);
        await shadow.UntilProblemAsync(ProblemReason.InsufficientQuota);
        shadow.Member.Kill();

        var clock = Stopwatch.StartNew();
        await shadow.StartAsync();

        Assert.True(clock.Elapsed > TimeSpan.FromSeconds(3), $"The copy took {clock.Elapsed}.");
        await shadow.RequireEqualAsync();
    }

    /// <summary>Without a backup agent, the shadow has the only copy of what the restore has discarded.</summary>
    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_restore_that_has_overtaken_the_shadow_is_noticed_and_the_data_is_kept_until_it_rejoins()
    {
        await using var shadow = await CreateAsync();
        var snapshot = await shadow.SaveEtcdAsync();
        await shadow.PutAsync("discarded");
        var before = await shadow.StartAsync();
        shadow.Partition();
        await shadow.RestoreEtcdAsync(snapshot);
        await shadow.PutAsync("same revision");
        await shadow.PutAsync("later revision");
        shadow.Heal();

        await shadow.UntilProblemAsync(ProblemReason.Diverged);

        Assert.Equal(
            ["discarded", "first"],
            (await ReadAsync(shadow.Member)).Kvs.Select(pair => pair.Key.ToStringUtf8())
        );
        Assert.Contains("cannot fail over", (await shadow.RunAsync("standby promote --force --yes")).Error);
        (await shadow.RunAsync("standby rejoin --yes")).Succeeded();
        var timeline = (await shadow.RequireEqualAsync()).Epochs[^1];
        Assert.Equal((EpochCause.NewTimeline, before.Header.Revision), (timeline.Cause, timeline.StartRevision));
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_restore_that_discards_only_a_role_is_noticed()
    {
        await using var shadow = await CreateAsync();
        var snapshot = await shadow.SaveEtcdAsync();
        await new Administrator(shadow.Etcd[0]).Users.RoleAddAsync(new() { Name = "later" }, cancellationToken: Token);
        await shadow.StartAsync();

        await shadow.RestoreEtcdAsync(snapshot);

        await shadow.UntilProblemAsync(ProblemReason.Diverged);
    }

    /// <summary>The compaction removes the checksum, so only a comparison of all keys finds the difference.</summary>
    [Fact]
    [Soak(Shard.Migration)]
    public async Task Different_data_at_the_same_revision_stops_the_shadow_from_serving()
    {
        await using var shadow = await CreateAsync();
        var snapshot = await shadow.SaveEtcdAsync();
        await shadow.PutAsync("discarded");
        await shadow.StartAsync();
        shadow.Partition();
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);
        await shadow.RestoreEtcdAsync(snapshot);
        await shadow.CompactAsync(await shadow.PutAsync("same revision"));
        shadow.Heal();

        var status = await shadow.UntilProblemAsync(ProblemReason.HashMismatch);

        Assert.Equal(ClusterRole.Fenced, status.Role);
        await Assert.ThrowsAsync<RpcException>(() => ReadAsync(shadow.Member));
        (await shadow.RunAsync("standby rejoin --yes")).Succeeded();
        await shadow.RequireEqualAsync();
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task The_shadow_follows_etcd_through_new_certificates_and_the_replacement_of_all_members()
    {
        using var certificates = new ClusterCertificates();
        await using var shadow = await CreateAsync(certificates: certificates);
        await shadow.StartAsync();
        var old = shadow.Etcd[0];
        certificates.AddNewCAs();
        certificates.Reissue();
        old.Kill();
        shadow.StartEtcd(old);
        await old.WaitUntilReadyAsync(Token);
        await shadow.UntilCurrentAsync();
        certificates.RemoveOldCAs();

        var added = shadow.Etcd.Join("added", Ports.Allocate(), Ports.Allocate());
        var oldId = (await old.StatusAsync(Token)).Header.MemberId;
        await new Cluster.ClusterClient(old.Channel).MemberAddAsync(
            new() { PeerURLs = { added.PeerUrl } },
            cancellationToken: Token
        );
        shadow.StartEtcd(added);
        await added.WaitUntilReadyAsync(Token);
        await shadow.UntilAsync(status => status.Cluster.Link.MemberUrls.Count == 2);
        shadow.Member.Kill();
        await RemoveAsync(added, oldId);
        old.Kill();
        await added.WaitUntilReadyAsync(Token);
        await shadow.PutAsync("after");
        await shadow.StartAsync();

        Assert.Single((await shadow.RequireEqualAsync()).Epochs);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task Changed_users_are_replicated_without_a_new_copy_and_protect_the_shadow()
    {
        await using var shadow = await CreateAsync();
        var password = Path.Combine(shadow.Etcd.DirectoryPath, "password");
        await File.WriteAllTextAsync(password, "r\n", Token);
        await shadow.StartAsync($"--shadow-password-file={password}");
        var (etcd, copy) = (new Administrator(shadow.Etcd[0]), new Administrator(shadow.Member));

        await etcd.SetUpAsync();
        var root = await UntilAuthenticatedAsync("root", "r");
        var alice = await UntilAuthenticatedAsync("alice", "a");
        Assert.Equal(await etcd.DumpAsync(await etcd.AuthenticateAsync("root", "r")), await copy.DumpAsync(root));
        Assert.Equal(StatusCode.OK, await GetAsync("a", alice));
        Assert.Equal(StatusCode.PermissionDenied, await GetAsync("d", alice));
        Assert.Equal(StatusCode.InvalidArgument, await GetAsync("a", []));

        shadow.Member.Kill();
        var change = new AuthUserChangePasswordRequest { Name = "alice", Password = "new" };
        await etcd.Users.UserChangePasswordAsync(change, await etcd.AuthenticateAsync("root", "r"), null, Token);
        shadow.Member.Start($"--shadow-password-file={password}");
        await UntilAuthenticatedAsync("alice", "new");
        Assert.Equal(StatusCode.Unauthenticated, await GetAsync("a", alice));
        var status = await shadow.Links.StatusAsync(new(), await copy.AuthenticateAsync("root", "r"), null, Token);
        Assert.Single(status.Epochs);

        Task<Metadata> UntilAuthenticatedAsync(string name, string secret) =>
            Wait.ForAsync(() => copy.AuthenticateAsync(name, secret), _ => true, isTransient: e => e is RpcException);

        async Task<StatusCode> GetAsync(string key, Metadata user)
        {
            var request = new RangeRequest { Key = ByteString.CopyFromUtf8(key), Serializable = true };
            var failure = await Record.ExceptionAsync(async () =>
                await copy.Keys.RangeAsync(request, user, null, Token)
            );
            return failure is null ? StatusCode.OK : Assert.IsType<RpcException>(failure).StatusCode;
        }
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_password_that_is_added_to_the_credentials_directory_is_used_without_a_restart()
    {
        await using var shadow = await CreateAsync();
        var directory = Directory.CreateDirectory(Path.Combine(shadow.Etcd.DirectoryPath, "credentials")).FullName;
        await new Administrator(shadow.Etcd[0]).SetUpAsync();
        shadow.Member.Start($"--shadow-credentials-dir={directory}");
        await shadow.Member.WaitUntilListeningAsync(Token);
        await shadow.UntilProblemAsync(ProblemReason.AccessDenied);

        await File.WriteAllTextAsync(Path.Combine(directory, "etcd-root-password"), "r", Token);

        await Wait.ForAsync(
            () => new Administrator(shadow.Member).AuthenticateAsync("alice", "a"),
            _ => true,
            isTransient: failure => failure is RpcException
        );
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_switchover_after_a_wrong_password_and_with_an_unreachable_endpoint_keeps_the_users()
    {
        await using var shadow = await CreateAsync();
        var directory = Directory.CreateDirectory(Path.Combine(shadow.Etcd.DirectoryPath, "credentials")).FullName;
        var password = Path.Combine(directory, "etcd-root-password");
        await File.WriteAllTextAsync(password, "wrong", Token);
        var etcd = new Administrator(shadow.Etcd[0]);
        await etcd.SetUpAsync();
        var endpoints = $"--shadow-of=http://127.0.0.1:{Ports.Allocate()},{shadow.Etcd[0].ClientUrl}";
        shadow.Member.Start(endpoints, $"--shadow-credentials-dir={directory}");
        await shadow.Member.WaitUntilListeningAsync(Token);
        await shadow.UntilProblemAsync(ProblemReason.AccessDenied);
        await File.WriteAllTextAsync(password, "r\n", Token);
        await Wait.ForAsync(() => shadow.RunAsync("standby status --check --user=root:r"), run => run.ExitCode == 0);
        var before = await etcd.DumpAsync(await etcd.AuthenticateAsync("root", "r"));

        (await shadow.RunAsync("standby promote --user=root:r")).Succeeded();

        var store = new Administrator(shadow.Member);
        Assert.Equal(before, await store.DumpAsync(await store.AuthenticateAsync("root", "r")));
    }

    [Fact]
    public async Task A_switchover_keeps_the_history_and_the_flag_does_not_undo_it()
    {
        await using var shadow = await CreateAsync();
        await shadow.StartAsync();
        await DeleteAsync(shadow, "first");
        await shadow.UntilCurrentAsync();
        await shadow.CompactAsync(await shadow.PutAsync("last"));
        var alarms = new Maintenance.MaintenanceClient(shadow.Etcd[0].Channel);
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt };
        await alarms.AlarmAsync(alarm, cancellationToken: Token);
        Assert.Contains("already has a CORRUPT alarm", (await shadow.RunAsync("standby promote")).Error);
        await shadow.UntilAsync(status => status.Cluster.Link.Intent == LinkIntent.Follow);
        await alarms.AlarmAsync(new(alarm) { Action = AlarmRequest.Types.AlarmAction.Deactivate }, null, null, Token);
        await shadow.PutAsync("after the failed attempt");

        Assert.Contains("Replaced etcd", (await shadow.RunAsync("standby promote")).Succeeded().Output);

        Assert.Equal(
            StatusCode.DataLoss,
            (await Assert.ThrowsAsync<RpcException>(() => PutAsync(shadow.Etcd[0]))).StatusCode
        );
        Assert.Equal((await ReadAsync(shadow.Etcd[0])).Kvs, (await ReadAsync(shadow.Member, serializable: false)).Kvs);
        shadow.Member.Kill();
        shadow.Member.Start();
        await shadow.Member.WaitUntilReadyAsync(Token);
        await PutAsync(shadow.Member);
        await shadow.Member.WaitForLogAsync("this cluster has replaced etcd");
        Assert.Contains("first", (await shadow.RunAsync("history first --deleted")).Succeeded().Output);
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_shadow_does_not_replace_the_etcd_that_stores_its_own_pod()
    {
        await using var shadow = await CreateAsync();
        shadow.Member.Environment["POD_NAMESPACE"] = "shop";
        shadow.Member.Environment["POD_NAME"] = "shadow-1-0";
        shadow.Member.Environment["POD_UID"] = "uid-1";
        await shadow.PutAsync("/clusters/a/pods/shop/shadow-1-0", "a pod with uid-1");
        await shadow.StartAsync();

        Assert.Contains("backs the Kubernetes cluster", (await shadow.RunAsync("standby promote --dry-run")).Error);
        Assert.Contains("backs the Kubernetes cluster", (await shadow.RunAsync("standby promote")).Error);
        (await shadow.RunAsync("standby status --check")).Succeeded();

        await shadow.PutAsync("/clusters/a/pods/shop/shadow-1-0", "a pod of another cluster");
        await shadow.UntilAsync(status => status.Cluster.Link.Intent == LinkIntent.Follow);
        (await shadow.RunAsync("standby promote")).Succeeded();
    }

    [Fact]
    [Soak(Shard.Migration)]
    public async Task A_cluster_with_its_own_data_does_not_become_a_shadow()
    {
        await using var store = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        await PutAsync(store[0]);
        store[0].Kill();

        store[0].Start($"--shadow-of=http://127.0.0.1:{Ports.Allocate()}");

        await store[0].WaitForLogAsync("cannot become a shadow");
        var status = await new ReplicationService.ReplicationServiceClient(store[0].Channel).UntilAsync(
            _ => true,
            Token
        );
        Assert.Equal((ClusterRole.Waiting, null), (status.Role, status.Cluster));
        Assert.Single((await ReadAsync(store[0])).Kvs);
    }

    static async Task PutAsync(MemberProcess member) =>
        await new KV.KVClient(member.Channel).PutAsync(new() { Key = ByteString.CopyFrom(1) }, null, null, Token);

    static async Task DeleteAsync(LoopbackShadow shadow, string key) =>
        await new KV.KVClient(shadow.Etcd[0].Channel).DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8(key) },
            cancellationToken: Token
        );

    /// <summary>etcd rejects the change until its members have been connected for five seconds.</summary>
    static Task<MemberRemoveResponse> RemoveAsync(MemberProcess through, ulong id) =>
        Wait.ForAsync(
            async () =>
                await new Cluster.ClusterClient(through.Channel).MemberRemoveAsync(
                    new() { ID = id },
                    null,
                    null,
                    Token
                ),
            _ => true,
            isTransient: failure => failure is RpcException
        );
}
