using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Kills a real member, corrupts its data directory, and starts the member from a salvaged copy.</summary>
public sealed class SalvageCommandTests
{
    const int Keys = 40;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [Soak(Shard.Integrity)]
    [InlineData("changed", Keys - 1)]
    [InlineData("cut", Keys - 1)]
    [InlineData("lost", Keys / 2)]
    [InlineData("sst", Keys)]
    public async Task The_salvaged_data_directory_serves_all_intact_data(string damage, int expected)
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        await FillAndKillAsync(member);
        Damage(member.DataDirectory, damage);
        var (original, advice) = (
            member.DataDirectory + ".damaged",
            $"store salvage --data-dir {member.DataDirectory}"
        );
        Assert.Contains(advice, Shell.Run(member.Program, "recover", "--data-dir", member.DataDirectory).Error);
        Assert.Contains(advice, Shell.Run(member.Program, "inspect", "--data-dir", member.DataDirectory).Output);
        Directory.Move(member.DataDirectory, original);

        var report = Salvage(member, original);
        var lost = report["lost"]!;

        member.Start();
        await member.WaitUntilReadyAsync(Token);
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("key"), RangeEnd = ByteString.CopyFromUtf8("kez") };
        var found = await new KV.KVClient(member.Channel).RangeAsync(all, cancellationToken: Token);
        Assert.Equal(expected, found.Count);
        Assert.All(found.Kvs, each => Assert.Equal(ValueOf(each.Key.ToStringUtf8()), each.Value));
        Assert.Equal((expected, expected == Keys), ((int)report["recovered"]!["keys"]!, (bool)report["complete"]!));
        Assert.True(found.Header.Revision > 1_000_000_000);
        var leases = await new Lease.LeaseClient(member.Channel).LeaseLeasesAsync(new(), cancellationToken: Token);
        var roles = await new Auth.AuthClient(member.Channel).RoleListAsync(new(), cancellationToken: Token);
        Assert.Equal((7, "reader"), (Assert.Single(leases.Leases).ID, Assert.Single(roles.Roles)));
        Assert.Equal(expected < Keys, lost["entries"]!.AsArray().Count > 0);
        Assert.False((bool)lost["database"]!);
        if (damage == "changed")
            Assert.Equal("key30", (string?)Assert.Single(report["unverifiedKeys"]!.AsArray())!["key"]);
    }

    [Fact]
    public async Task The_result_of_a_repaired_database_is_reported_as_unverified()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var member = cluster[0];
        await FillAndKillAsync(member);
        Damage(member.DataDirectory, "lost");
        Array.ForEach(Directory.GetFiles(member.DataDirectory, "MANIFEST-*", SearchOption.AllDirectories), File.Delete);
        var original = member.DataDirectory + ".damaged";
        Directory.Move(member.DataDirectory, original);

        var report = Salvage(member, original);

        Assert.False((bool)report["complete"]!);
        Assert.True((bool)report["lost"]!["database"]!);
        Assert.Null(report["unverifiedKeys"]);
        Assert.Equal(Keys / 2, (int)report["recovered"]!["keys"]!);
    }

    /// <summary>
    /// Runs <c>store salvage</c> and returns its report. When the test runs as root, the original directory is mounted
    /// read-only.
    /// </summary>
    static JsonNode Salvage(MemberProcess member, string original)
    {
        var command = $"{member.Program} salvage --data-dir {original} --output-dir {member.DataDirectory} -o json";
        var result = Environment.IsPrivilegedProcess
            ? Shell.Run("unshare", "--mount", "sh", "-c", $"mount --bind -o ro {original} {original} && {command}")
            : Shell.Run("sh", "-c", command);
        return JsonNode.Parse(result.Succeeded().Output)!;
    }

    /// <summary>
    /// Writes the keys and kills the member. The first half is flushed to the storage engine, and the rest exists only
    /// in the WAL.
    /// </summary>
    static async Task FillAndKillAsync(MemberProcess member)
    {
        await new Lease.LeaseClient(member.Channel).LeaseGrantAsync(
            new() { ID = 7, TTL = 600 },
            cancellationToken: Token
        );
        await new Auth.AuthClient(member.Channel).RoleAddAsync(new() { Name = "reader" }, cancellationToken: Token);
        for (var i = 0; i < Keys; i++)
        {
            if (i == Keys / 2)
                await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(
                    new(),
                    cancellationToken: Token
                );
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"key{i}"), Value = ValueOf($"key{i}") };
            await new KV.KVClient(member.Channel).PutAsync(put, cancellationToken: Token);
        }
        member.Kill();
        await member.WaitForExitAsync(TimeSpan.FromSeconds(30));
    }

    static ByteString ValueOf(string key) => ByteString.CopyFromUtf8($"value of {key}");

    static void Damage(string directory, string damage)
    {
        var segment = Directory.GetFiles(directory, "*.wal", SearchOption.AllDirectories).Single();
        using var log = File.OpenHandle(segment, FileMode.Open, FileAccess.ReadWrite);
        var start = new byte[1 << 20];
        RandomAccess.Read(log, start, 0);
        if (damage == "changed")
            RandomAccess.Write(log, "XXXXXXXX"u8, start.AsSpan().IndexOf("value of key30"u8));
        else if (damage == "cut")
            RandomAccess.SetLength(log, start.AsSpan().IndexOf("value of key39"u8));
        else if (damage == "lost")
            Directory.Delete(Path.GetDirectoryName(segment)!, recursive: true);
        else
            Array.ForEach(Directory.GetFiles(directory, "*.sst", SearchOption.AllDirectories), File.Delete);
    }
}
