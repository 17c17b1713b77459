using System.Globalization;
using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests real member and agent processes with a backup directory and <c>store snapshot restore</c>.</summary>
[Tier2]
public sealed class AgentTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-test-");

    string Location => Path.Combine(directory.FullName, "backups");

    string Scratch(int n = 0) => Path.Combine(directory.FullName, $"scratch-{n}");

    [Fact]
    public async Task A_cluster_can_be_restored_from_its_backups_to_the_latest_revision_and_to_an_earlier_one()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var keyFile = Path.Combine(directory.FullName, "key");
        File.WriteAllText(keyFile, string.Concat(Enumerable.Range(7, 32).Select(number => $"{number:x2}")));
        var (last, earlier) = (0L, 0L);
        await using (var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken))
        await using (
            var agent = new AgentUnderTest(
                cluster[0].ClientUrl,
                Location,
                Scratch(),
                $"--encryption-key-file={keyFile}",
                "--verification-interval=1s"
            )
        )
        {
            for (var round = 0; round < 3; round++)
            {
                for (var i = 0; i < 20; i++)
                    last = await PutAsync(cluster[0], $"key-{i}", $"{round}", cancellationToken);
                await agent.WaitForRevisionAsync(last, cancellationToken);
                if (round == 1)
                    earlier = last;
            }
            var status = await agent.WaitAsync(
                "restore verification has completed",
                status => status.TryGetProperty("lastVerification", out _),
                cancellationToken
            );
            Assert.False(
                status.GetProperty("lastVerification").TryGetProperty("problem", out var problem),
                problem.ToString()
            );
            Assert.True(status.GetProperty("lastVerification").GetProperty("hashCompared").GetBoolean());
            Assert.True(status.GetProperty("active").GetBoolean());
            var metrics = (await agent.GetAsync("/metrics", cancellationToken))
                .Split('\n')
                .Where(line => line.StartsWith("store_backup_recoverable_revision", StringComparison.Ordinal));
            Assert.Equal(
                $"store_backup_recoverable_revision{{}} {last}",
                string.Join(' ', Assert.Single(metrics).Split(' ').Take(2))
            );
            Assert.Equal("{\"health\":\"true\"}", await agent.GetAsync("/health", cancellationToken));
        }

        var latest = await ReadRestoredAsync("key-7", cancellationToken, $"--encryption-key-file={keyFile}");
        Assert.Equal("2", latest.Value);
        Assert.InRange(latest.Revision, last + 1_000_000_000, 1L << 53);
        Assert.Equal(
            ("1", earlier),
            await ReadRestoredAsync(
                "key-7",
                cancellationToken,
                $"--encryption-key-file={keyFile}",
                $"--at={earlier}",
                "--bump-revision=0"
            )
        );
        var rejected = await RestoreAsync(LoopbackCluster.Create(Product.Store, 1));
        Assert.Contains("key with --encryption-key-file", rejected.Error, StringComparison.Ordinal);
    }

    /// <summary>
    /// The key file changes from a symmetric key to a key pair while the agent runs. A second agent
    /// then starts without the data keys of the first.
    /// </summary>
    [Fact]
    public async Task Public_key_backups_are_verified_by_agents_and_restored_with_the_private_key()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var (agents, owner) = (
            Path.Combine(directory.FullName, "agents.key"),
            Path.Combine(directory.FullName, "restore.key")
        );
        File.WriteAllBytes(agents, KeyFiles.Symmetric.AgentFile);
        File.WriteAllBytes(owner, KeyFiles.Pair.OwnerFile);
        var written = new List<long>();
        await using (var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken))
        {
            for (var run = 0; run < 2; run++)
            {
                await using var agent = new AgentUnderTest(
                    cluster[0].ClientUrl,
                    Location,
                    Scratch(),
                    $"--encryption-key-file={agents}",
                    "--full-interval=3s",
                    "--verification-interval=1s"
                );
                written.Add(await PutAsync(cluster[0], "a", $"{written.Count}", cancellationToken));
                await agent.WaitForRevisionAsync(written[^1], cancellationToken);
                File.WriteAllBytes(agents, KeyFiles.Pair.AgentFile);
                await agent.WaitAsync(
                    "the public key is in use",
                    status => status.TryGetProperty("publicKey", out _),
                    cancellationToken
                );
                written.Add(await PutAsync(cluster[0], "a", $"{written.Count}", cancellationToken));
                await agent.WaitForRevisionAsync(written[^1], cancellationToken);
                var verification = await agent.WaitAsync(
                    "restore verification has completed",
                    status =>
                        status.TryGetProperty("lastVerification", out var verification)
                        && verification.GetProperty("withoutPrivateKey").GetBoolean()
                        && verification.GetProperty("revision").GetInt64() >= written[^1],
                    cancellationToken
                );
                Assert.False(
                    verification.GetProperty("lastVerification").TryGetProperty("problem", out var problem),
                    $"{problem}"
                );
            }
        }

        for (var i = 0; i < written.Count; i++)
            Assert.Equal(
                $"{i}",
                (
                    await ReadRestoredAsync(
                        "a",
                        cancellationToken,
                        $"--encryption-key-file={owner}",
                        $"--at={written[i]}"
                    )
                ).Value
            );
        var rejected = await RestoreAsync(
            LoopbackCluster.Create(Product.Store, 1),
            $"--encryption-key-file={agents}",
            $"--at={written[^1]}"
        );
        Assert.Contains("no private key", rejected.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_restore_verification_runs_on_request_although_none_is_scheduled()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await using var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch());
        await agent.WaitForRevisionAsync(await PutAsync(cluster[0], "a", "1", cancellationToken), cancellationToken);
        var full = (await agent.StatusAsync(cancellationToken)).GetProperty("lastFull").GetProperty("id").GetString();

        Assert.Equal(202, await agent.PostAsync($"/full?after=&verify={full}", null, cancellationToken));
        var verified = await agent.WaitAsync(
            "restore verification has completed",
            status => status.TryGetProperty("lastVerification", out _),
            cancellationToken
        );
        Assert.Equal(full, verified.GetProperty("lastVerification").GetProperty("fullBackup").GetString());
    }

    /// <summary>Simulates a pod that restarts more than once per restore verification interval.</summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task The_last_restore_verification_result_survives_an_agent_restart()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await PutAsync(cluster[0], "a", "1", cancellationToken);
        string At(System.Text.Json.JsonElement status) =>
            status.GetProperty("lastVerification").GetProperty("at").GetString()!;
        string firstVerifiedAt;
        await using (
            var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch(), "--verification-interval=1s")
        )
            firstVerifiedAt = At(
                await agent.WaitAsync(
                    "restore verification has completed",
                    status => status.TryGetProperty("lastVerification", out _),
                    cancellationToken
                )
            );
        await using (
            var next = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch(), "--verification-interval=1h")
        )
        {
            var known = At(
                await next.WaitAsync(
                    "the previous verification result is loaded",
                    status => status.TryGetProperty("lastVerification", out _),
                    cancellationToken
                )
            );
            // The first agent may have run another verification before it was killed.
            Assert.True(string.CompareOrdinal(known, firstVerifiedAt) >= 0);
            Assert.DoesNotContain("latest backup succeeded", next.Log, StringComparison.Ordinal);
        }
    }

    /// <summary>
    /// Simulates a Secret that is mounted late. The agent must keep running, because exiting would take the member's
    /// pod out of service.
    /// </summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_key_file_that_is_added_or_corrected_later_is_loaded_without_a_restart()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var keyFile = Path.Combine(directory.FullName, "late-key");
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            Location,
            Scratch(),
            $"--encryption-key-file={keyFile}"
        );
        Task<System.Text.Json.JsonElement> WaitForFailureAsync(string expected) =>
            agent.WaitAsync(
                expected,
                status =>
                    status.TryGetProperty("lastFailure", out var failure)
                    && failure.GetProperty("failure").GetString() == "Misconfigured"
                    && failure.GetProperty("message").GetString()!.Contains(expected, StringComparison.Ordinal),
                cancellationToken
            );
        await WaitForFailureAsync("does not exist");
        var metrics = await agent.GetAsync("/metrics", cancellationToken);
        Assert.DoesNotContain("store_backup_full_backups{", metrics, StringComparison.Ordinal);
        Assert.Equal("{\"health\":\"true\"}", await agent.GetAsync("/health", cancellationToken));
        File.WriteAllText(keyFile, "too short");
        await WaitForFailureAsync("32 bytes");
        File.WriteAllText(keyFile, string.Concat(Enumerable.Range(7, 32).Select(number => $"{number:x2}")));
        await agent.WaitForRevisionAsync(await PutAsync(cluster[0], "a", "1", cancellationToken), cancellationToken);
    }

    [Fact]
    public async Task A_requested_full_backup_is_taken_once_and_only_for_authenticated_clients()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var passwordFile = Path.Combine(directory.FullName, "password");
        File.WriteAllText(passwordFile, "secret");
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            Location,
            Scratch(),
            "--user=root",
            $"--password-file={passwordFile}"
        );
        string? LastFullBackupId(System.Text.Json.JsonElement status) =>
            status.TryGetProperty("lastFull", out var full) ? full.GetProperty("id").GetString() : null;
        var first = LastFullBackupId(
            await agent.WaitAsync(
                "a full backup exists",
                status => LastFullBackupId(status) is not null,
                cancellationToken
            )
        )!;
        string ComputeHmac(string password) =>
            Convert.ToHexStringLower(
                System.Security.Cryptography.HMACSHA256.HashData(
                    System.Text.Encoding.UTF8.GetBytes(password),
                    System.Text.Encoding.UTF8.GetBytes($"full after {first}")
                )
            );
        Assert.Equal(401, await agent.PostAsync($"/full?after={first}", null, cancellationToken));
        Assert.Equal(
            401,
            await agent.PostAsync($"/full?after={first}", $"HMAC {ComputeHmac("guess")}", cancellationToken)
        );
        for (var attempt = 0; attempt < 3; attempt++)
            Assert.Equal(
                202,
                await agent.PostAsync($"/full?after={first}", $"HMAC {ComputeHmac("secret")}", cancellationToken)
            );
        var second = LastFullBackupId(
            await agent.WaitAsync(
                "a second full backup exists",
                status => LastFullBackupId(status) is { } id && id != first,
                cancellationToken
            )
        );
        Assert.Equal(
            202,
            await agent.PostAsync($"/full?after={first}", $"HMAC {ComputeHmac("secret")}", cancellationToken)
        );
        await agent.WaitForRevisionAsync(await PutAsync(cluster[0], "a", "1", cancellationToken), cancellationToken);
        var status = await agent.StatusAsync(cancellationToken);
        Assert.Equal((second, 2), (LastFullBackupId(status), status.GetProperty("fullBackups").GetInt32()));
    }

    /// <summary>Simulates a container that is killed and restarted.</summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_restore_with_the_once_flag_restarts_if_interrupted_and_does_nothing_if_complete()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using (var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken))
        await using (var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch()))
            await agent.WaitForRevisionAsync(
                await PutAsync(cluster[0], "a", "1", cancellationToken),
                cancellationToken
            );

        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        string[] once = ["--once", $"--scratch-dir={Scratch(1)}"];
        Directory.CreateDirectory(Path.Combine(Scratch(1), "restore-unrelated"));
        var own = Path.Combine(Scratch(1), Path.GetFileName(restored[0].DataDirectory) + ".restoring");
        Directory.CreateDirectory(Path.Combine(own, "restore-left"));
        Assert.Contains("restored ", (await RestoreAsync(restored, once)).Succeeded().Output, StringComparison.Ordinal);
        Assert.Equal([Path.Combine(Scratch(1), "restore-unrelated")], Directory.EnumerateFileSystemEntries(Scratch(1)));
        Assert.Contains("already", (await RestoreAsync(restored, once)).Succeeded().Output, StringComparison.Ordinal);
        // The identity file is written last, so a restore without it counts as interrupted.
        File.Delete(Path.Combine(restored[0].DataDirectory, "member", "identity"));
        Assert.Contains("restored ", (await RestoreAsync(restored, once)).Succeeded().Output, StringComparison.Ordinal);
        var other = await RestoreAsync(restored, [.. once, "--initial-cluster-token=another"]);
        Assert.Contains("contains the data of", other.Error, StringComparison.Ordinal);
        restored[0].Start();
        await restored[0].WaitUntilReadyAsync(cancellationToken);
        var found = await new KV.KVClient(restored[0].Channel).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8("a") },
            cancellationToken: cancellationToken
        );
        Assert.Equal("1", Assert.Single(found.Kvs).Value.ToStringUtf8());
    }

    [Fact]
    public async Task One_of_three_agents_takes_the_backups_and_another_takes_over_when_it_stops()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        var agents = cluster
            .Members.Select((member, n) => new AgentUnderTest(member.ClientUrl, Location, Scratch(n)))
            .ToList();
        try
        {
            var last = await PutAsync(cluster[0], "a", "1", cancellationToken);
            foreach (var agent in agents)
                await agent.WaitForRevisionAsync(last, cancellationToken);
            var first = await WaitForActiveAgentAsync(cluster, agents, cancellationToken);

            agents[first].Kill();
            last = await PutAsync(cluster[0], "a", "2", cancellationToken);
            foreach (var agent in agents.Where(agent => agent.IsRunning))
                await agent.WaitForRevisionAsync(last, cancellationToken);
        }
        finally
        {
            foreach (var agent in agents)
                await agent.DisposeAsync();
        }
    }

    /// <summary>
    /// Waits until exactly one agent is active and that agent's member is not the leader. Returns the index of the
    /// active agent. The wait is needed because agents do not detect a leader change immediately.
    /// </summary>
    static async Task<int> WaitForActiveAgentAsync(
        LoopbackCluster cluster,
        IReadOnlyList<AgentUnderTest> agents,
        CancellationToken cancellationToken
    )
    {
        var active = -1;
        await Wait.UntilAsync(FindProblemAsync, TimeSpan.FromMinutes(1), "one active agent on a follower");
        return active;

        async Task<string?> FindProblemAsync()
        {
            var statuses = await Task.WhenAll(agents.Select(agent => agent.StatusAsync(cancellationToken)));
            var states = statuses.Select(status => status.GetProperty("active").GetBoolean()).ToList();
            if (states.Count(isActive => isActive) != 1)
                return $"the agents' active states are {string.Join(", ", states)}";
            active = states.IndexOf(true);
            var leader = await cluster.LeaderAsync(cancellationToken);
            return leader == cluster[active] ? "the leader's agent is active" : null;
        }
    }

    /// <summary>
    /// Uploading and verifying a terabyte takes a long time. Writes during that time must be recoverable as soon as the
    /// full backup completes.
    /// </summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task Writes_during_the_first_full_backup_can_be_restored_as_soon_as_it_completes()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        for (var i = 0; i < 100; i++)
            await PutAsync(cluster[0], $"large-{i}", new string('x', 10_000), cancellationToken);
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            Location,
            Scratch(),
            "--full-rate-limit=200000"
        );
        var early = await agent.WaitAsync(
            "incremental backups are listed",
            status => status.GetProperty("incrementalBackups").GetInt32() > 1,
            cancellationToken,
            async () => await PutAsync(cluster[0], "key", "value", cancellationToken)
        );
        Assert.Equal(
            (0, 0L, false),
            (
                early.GetProperty("fullBackups").GetInt32(),
                early.GetProperty("recoverableRevision").GetInt64(),
                early.TryGetProperty("recoverableTo", out _)
            )
        );

        var written = await PutAsync(cluster[0], "key", "last", cancellationToken);
        await agent.WaitAsync(
            "an incremental backup contains the last write",
            status => status.GetProperty("lastIncremental").GetProperty("revision").GetInt64() >= written,
            cancellationToken
        );
        var completed = await agent.WaitAsync(
            "the full backup has completed",
            status => status.GetProperty("fullBackups").GetInt32() > 0,
            cancellationToken
        );
        Assert.True(completed.GetProperty("lastFull").GetProperty("revision").GetInt64() < written);
        Assert.Equal(written, completed.GetProperty("recoverableRevision").GetInt64());

        // While incremental backups are on schedule, the agent runs at idle priority and yields the CPU to other
        // processes.
        IReadOnlyList<string> policies = [];
        await agent.WaitAsync(
            "the agent runs at idle priority",
            _ => policies is ["IDL"],
            cancellationToken,
            async () =>
            {
                await PutAsync(cluster[0], "other", "value", cancellationToken);
                policies = await agent.GetSchedulingPoliciesAsync();
            }
        );
        Assert.Equal("last", (await ReadRestoredAsync("key", cancellationToken)).Value);
    }

    /// <summary>Sends SIGKILL at random times. CrashTests covers a crash at every individual step.</summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task Killing_the_agent_and_the_member_at_random_times_loses_no_listed_backup()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var seed = Seeds.One();
        var random = new Random(seed);
        TestContext.Current.SendDiagnosticMessage($"seed {seed}");
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        var written = 0L;
        for (var round = 0; round < 6; round++)
        {
            await using (
                var agent = new AgentUnderTest(
                    cluster[0].ClientUrl,
                    Location,
                    Scratch(),
                    "--full-interval=1s",
                    "--orphan-grace-period=1s"
                )
            )
            {
                for (var until = DateTime.UtcNow.AddMilliseconds(random.Next(800, 2500)); DateTime.UtcNow < until; )
                    written = await PutAsync(
                        cluster[0],
                        $"key-{random.Next(50)}",
                        random.Next().ToString(CultureInfo.InvariantCulture),
                        cancellationToken
                    );
                if (round % 2 == 1)
                    cluster[0].Kill();
                agent.Kill();
            }
            if (cluster[0].IsRunning)
                continue;
            cluster[0].Start();
            await cluster[0].WaitUntilReadyAsync(cancellationToken);
        }

        using var target = new DirectoryTarget(Location);
        var listed = await new BackupCatalog(target, null).ReadAsync("", cancellationToken);
        Assert.Empty(listed.Unusable);
        foreach (
            var manifest in listed.Backups.Where(backup =>
                backup.IsFull
                || RecoveryPlan.Find(listed.Backups, new RecoveryTarget.Revision(backup.To), out _) is not null
            )
        )
        {
            Assert.NotNull(RecoveryPlan.Find(listed.Backups, new RecoveryTarget.Revision(manifest.To), out _));
            foreach (var content in manifest.Contents)
                await new BackupReader(target, null).CheckAsync(manifest, content, cancellationToken);
        }

        written = await PutAsync(cluster[0], "key-7", "last", cancellationToken);
        await using (
            var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch(), "--orphan-grace-period=1s")
        )
        {
            await agent.WaitForRevisionAsync(written, cancellationToken);
            await agent.WaitAsync("orphaned objects are removed", _ => Orphans() == 0, cancellationToken);
        }
        Assert.Empty(Directory.EnumerateFiles(Scratch()));
        Assert.NotEqual("", (await ReadRestoredAsync("key-7", cancellationToken)).Value);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task The_backup_chain_is_not_continued_after_the_data_directory_is_rolled_back()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        // The copy must contain the incarnation, which the leader proposes together with the version.
        await cluster[0].WaitForLogAsync("set initial cluster version");
        await PutAsync(cluster[0], "a", "1", cancellationToken);
        await cluster[0].StopAsync();
        var copy = Path.Combine(directory.FullName, "copy");
        await CopyAsync(cluster[0].DataDirectory, copy, cancellationToken);
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        long last;
        await using (var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch()))
        {
            last = await PutAsync(cluster[0], "a", "2", cancellationToken);
            await agent.WaitForRevisionAsync(last, cancellationToken);
        }

        // After its data directory is replaced with the copy, the cluster has the same identity and reuses the same
        // revisions for different writes.
        cluster[0].Kill();
        Directory.Delete(cluster[0].DataDirectory, recursive: true);
        await CopyAsync(copy, cluster[0].DataDirectory, cancellationToken);
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        Assert.Equal(last, await PutAsync(cluster[0], "b", "other", cancellationToken));
        last = await PutAsync(cluster[0], "b", "another", cancellationToken);
        string set;
        await using (var agent = new AgentUnderTest(cluster[0].ClientUrl, Location, Scratch()))
        {
            await agent.WaitForRevisionAsync(last, cancellationToken);
            Assert.Contains("does not continue", agent.Log, StringComparison.Ordinal);
            set = (await agent.StatusAsync(cancellationToken)).GetProperty("backupSet").GetString()!;
        }

        // The member could also be a clone, whose original still has the other write.
        await using var undecided = LoopbackCluster.Create(Product.Store, 1);
        var rejected = await RestoreAsync(undecided);
        Assert.NotEqual(0, rejected.ExitCode);
        Assert.Contains(set, rejected.Error, StringComparison.Ordinal);
        Assert.Equal("another", (await ReadRestoredAsync("b", cancellationToken, $"--backup-set={set}")).Value);
    }

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>Copies a directory with all its attributes, like a disk clone.</summary>
    static async Task CopyAsync(string from, string to, CancellationToken cancellationToken) =>
        (
            await Shell.RunAsync(
                "cp",
                ["-a", from, to],
                null,
                TimeSpan.FromSeconds(60),
                cancellationToken: cancellationToken
            )
        ).Succeeded();

    int Orphans()
    {
        var objects = Directory
            .EnumerateFiles(Location, "*", SearchOption.AllDirectories)
            .Select(file => new StoredObject(Path.GetRelativePath(Location, file), 0, DateTimeOffset.MinValue))
            .ToList();
        using var target = new DirectoryTarget(Location);
        var content = new BackupCatalog(target, key: null).ReadAsync("", default).GetAwaiter().GetResult();
        return Catalog.Orphans.Find(objects, content).Count;
    }

    static async Task<long> PutAsync(
        MemberProcess member,
        string key,
        string value,
        CancellationToken cancellationToken
    ) =>
        (
            await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) },
                cancellationToken: cancellationToken
            )
        )
            .Header
            .Revision;

    async Task<(string Value, long Revision)> ReadRestoredAsync(
        string key,
        CancellationToken cancellationToken,
        params string[] flags
    )
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        (await RestoreAsync(cluster, flags)).Succeeded();
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        var found = await new KV.KVClient(cluster[0].Channel).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8(key) },
            cancellationToken: cancellationToken
        );
        return (found.Kvs.Count == 0 ? "" : found.Kvs[0].Value.ToStringUtf8(), found.Header.Revision);
    }

    Task<ShellResult> RestoreAsync(LoopbackCluster cluster, params string[] flags) =>
        RestoreCommand.RunAsync(Location, cluster, flags);
}
