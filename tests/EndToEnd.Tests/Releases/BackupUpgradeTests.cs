using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Upgrades members and their backup agents from the last release, in both orders.</summary>
[Soak(Shard.Upgrades)]
public sealed class BackupUpgradeTests
{
    static readonly LocalUser AgentUser = new(64_002);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>As in the guides, the shadow has no TLS flags, and the agent runs as the user store-agent.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_agent_of_a_shadow_keeps_backing_up_while_other_users_lose_access(bool isAgentFirst)
    {
        using var certificates = new ClusterCertificates();
        await using var shadow = await LoopbackShadow.CreateAsync(certificates: certificates);
        var member = shadow.Member;
        member.Program = Binaries.PreviousStore;
        await shadow.StartAsync();
        var key = Path.Combine(member.DirectoryPath, "key");
        await File.WriteAllTextAsync(key, RandomNumberGenerator.GetHexString(64), Token);
        await using var agent = CreateAgent(member, $"--encryption-key-file={key}");
        await InstallAsync(agent, Script(agent, AgentUser.CommandFor(Binaries.PreviousStore)));
        await BackedUpAsync(agent, await shadow.PutAsync("before"));

        Func<Task>[] upgrades =
        [
            () => InstallAsync(agent, Script(agent, AgentUser.CommandFor(Binaries.Store))),
            () => InstallAsync(member, WithAgentAccount(member)),
        ];
        foreach (var upgrade in isAgentFirst ? upgrades : upgrades.Reverse())
        {
            await upgrade();
            await BackedUpAsync(agent, await shadow.PutAsync("after a step"));
        }

        Assert.True(LocalUser.IsDenied(await LocalUser.Other.ReadAsync(member.ClientUrl)));
        await InstallAsync(member, Binaries.PreviousStore);
        await BackedUpAsync(agent, await shadow.PutAsync("after a rollback"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_unencrypted_location_keeps_receiving_backups_that_both_versions_restore(bool isAgentFirst)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        await using var agent = CreateAgent(member);
        await InstallAsync(member, Binaries.PreviousStore);
        await InstallAsync(agent, Binaries.PreviousStore);
        var revision = await PutAsync(member);
        await BackedUpAsync(agent, revision);

        foreach (var process in (MemberProcess[])(isAgentFirst ? [agent, member] : [member, agent]))
        {
            await InstallAsync(process, Binaries.Store);
            revision = await PutAsync(member);
            await BackedUpAsync(agent, revision);
        }

        foreach (var (index, program) in new[] { Binaries.PreviousStore, Binaries.Store }.Index())
        {
            string[] flags =
            [
                $"--location={LocationOf(member)}",
                $"--data-dir={member.DirectoryPath}/restored-{index}",
            ];
            Shell.Run(program, ["snapshot", "restore", $"--at={revision}", .. flags]).Succeeded();
        }
    }

    /// <summary>The full backup has two parts, and the last values are in incremental backups.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_previous_version_restores_the_content_that_this_version_backed_up(bool isEncrypted)
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        var member = cluster[0];
        await InstallAsync(member, Binaries.PreviousStore);
        await member.WaitUntilReadyAsync(Token);
        var key = Path.Combine(member.DirectoryPath, "key");
        await File.WriteAllTextAsync(key, RandomNumberGenerator.GetHexString(64), Token);
        string[] encryption = isEncrypted ? [$"--encryption-key-file={key}"] : [];
        List<ByteString> values = [];
        await using (var agent = CreateAgent(member, isEncrypted ? encryption : ["--unencrypted"]))
        {
            var revision = await PutValuesAsync(count: 18);
            await InstallAsync(agent, Binaries.Store);
            await BackedUpAsync(agent, revision);
            await BackedUpAsync(agent, await PutValuesAsync(count: 2));
        }

        await member.StopAsync();
        Directory.Delete(member.DataDirectory, recursive: true);
        var location = $"--location={LocationOf(member)}";
        await SnapshotRestore.RunAsync(Binaries.PreviousStore, cluster, member, location, encryption);
        await InstallAsync(member, Binaries.PreviousStore);
        await member.WaitUntilReadyAsync(Token);

        foreach (var (index, value) in values.Index())
        {
            var range = new RangeRequest { Key = KeyOf(index) };
            var restored = await new KV.KVClient(member.Channel).RangeAsync(range, cancellationToken: Token);
            Assert.True(value == Assert.Single(restored.Kvs).Value, $"value {index} differs");
        }

        async Task<long> PutValuesAsync(int count)
        {
            var revision = 0L;
            for (var i = 0; i < count; i++)
            {
                var value = ByteString.CopyFromUtf8(RandomNumberGenerator.GetHexString(1 << 20));
                var put = new PutRequest { Key = KeyOf(values.Count), Value = value };
                values.Add(value);
                var response = await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token);
                revision = response.Header.Revision;
            }
            return revision;
        }

        static ByteString KeyOf(int index) => ByteString.CopyFromUtf8($"key-{index}");
    }

    static string LocationOf(MemberProcess member) => Path.Combine(member.DirectoryPath, "backups");

    /// <summary>Unlike a <see cref="BackupAgent"/>, it gets only flags that the last release has.</summary>
    static MemberProcess CreateAgent(MemberProcess member, params string[] flags)
    {
        var (directory, port) = (Path.Combine(member.DirectoryPath, "agent"), Ports.Allocate());
        string[] arguments =
        [
            "agent",
            $"--endpoints={member.ClientUrl}",
            $"--location={Directory.CreateDirectory(LocationOf(member)).FullName}",
            $"--scratch-dir={directory}/scratch",
            $"--listen-metrics-urls=http://127.0.0.1:{port}",
            "--incremental-interval=1s",
            .. flags,
        ];
        return new(Product.Store, "agent", directory, port, peerPort: 0, arguments)
        {
            Environment = { ["HOME"] = directory },
        };
    }

    /// <summary>Returns a program that runs the store with its own /etc/passwd, which names the agent's user.</summary>
    static string WithAgentAccount(MemberProcess member)
    {
        var accounts = Path.Combine(member.DirectoryPath, "passwd");
        File.WriteAllLines(accounts, ["root:x:0:0::/root:/bin/sh", $"store-agent:x:{AgentUser.Id}:0::/:/bin/false"]);
        return Script(
            member,
            $"""unshare --mount sh -c 'mount --bind "$0" /etc/passwd && exec "$@"' '{accounts}' '{Binaries.Store}'"""
        );
    }

    static string Script(MemberProcess process, string command)
    {
        var path = Path.Combine(process.DirectoryPath, $"{Guid.NewGuid():n}.sh");
        File.WriteAllText(path, $"#!/bin/sh\nexec {command} \"$@\"\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return path;
    }

    static async Task InstallAsync(MemberProcess process, string program)
    {
        if (process.IsRunning)
            await process.StopAsync();
        process.Program = program;
        process.Start();
        await process.WaitUntilListeningAsync(Token);
    }

    static Task<double> BackedUpAsync(MemberProcess agent, long revision) =>
        Wait.ForAsync(
            () => agent.MetricAsync("store_backup_recoverable_revision{}"),
            backedUp => backedUp >= revision,
            isTransient: _ => agent.IsRunning
        );

    static async Task<long> PutAsync(MemberProcess member)
    {
        await member.WaitUntilReadyAsync(Token);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        return (await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token)).Header.Revision;
    }
}
