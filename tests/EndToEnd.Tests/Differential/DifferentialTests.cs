using System.Collections.Concurrent;
using Store.Protocol.V3lockpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs random request sequences on etcd and the store in lockstep. Responses, errors and watch events must be
/// identical. In every third sequence, authentication is enabled most of the time.
/// </summary>
[AlsoInSoak(Shard.Compatibility)]
public sealed class DifferentialTests(ITestOutputHelper output)
{
    const int StepsPerSequence = 500;

    /// <summary>
    /// The maximum number of cluster pairs that run in parallel. Each pair spends most of its time waiting for the
    /// disk, a timer or its watchers.
    /// </summary>
    const int MaxParallelRuns = 10;

    const int MaxShrinkAttempts = 40;

    /// <summary>The number of requests for each seed.</summary>
    internal static readonly int Requests = Selection.Size(normal: 4_000, soak: 10_000);

    [Fact]
    public Task The_store_responds_to_random_requests_like_etcd() =>
        CompareAsync(Product.Store, members: 1, Seeds.For(fixedCount: 0, newCount: 1, soakCount: 6), Requests);

    [Fact]
    [Soak(Shard.Compatibility)]
    public Task A_three_member_cluster_responds_to_random_requests_like_a_three_member_etcd_cluster() =>
        CompareAsync(Product.Store, members: 3, [Seeds.One()], requests: 800);

    /// <summary>
    /// Verifies that the generator produces no timing-dependent requests. Run this test after changing the generator.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public Task Two_etcd_clusters_respond_identically() =>
        CompareAsync(Product.Etcd, members: 1, [Seeds.One()], requests: 1_000);

    [Theory]
    [InlineData("carol", "Unknown: rpc error: code = InvalidArgument desc = etcdserver: user name is empty", true)]
    [InlineData(null, "Unknown: rpc error: code = InvalidArgument desc = etcdserver: user name is empty", false)]
    [InlineData("carol", "PermissionDenied: etcdserver: permission denied", false)]
    public void Only_a_wait_that_etcd_misattributes_to_an_anonymous_user_ends_the_comparison(
        string? user,
        string expected,
        bool isNondeterministic
    ) =>
        Assert.Equal(
            isNondeterministic,
            new Difference(
                [new Step.Acquire(new LockRequest()) { As = user }],
                expected,
                "{key: \"lock/12f\"}"
            ).IsNondeterministic
        );

    [Theory]
    [InlineData("08E50310E4FD03")]
    [InlineData("08E50310E4FD0318FFFB03")]
    public void A_lease_in_a_snapshot_is_compared_by_its_ID_and_TTL(string lease) =>
        Assert.Equal(
            "08E50310E4FD03",
            Convert.ToHexString(SnapshotContent.WithoutCheckpoint(Convert.FromHexString(lease)).Span)
        );

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task A_tampered_response_is_detected_and_the_sequence_shrinks_to_a_few_steps()
    {
        // Simulate a bug in which deletes do not return the previous key-value pairs.
        static string DropPreviousValues(Step step, string response) =>
            response.Replace("prev_kvs", "forgotten", StringComparison.Ordinal);
        var found = await SequenceAsync(Product.Etcd, 1, seed: 1, StepsPerSequence, DropPreviousValues);
        Assert.NotNull(found);
        var small = await Shrinker.ShrinkAsync(
            found,
            Product.Etcd,
            1,
            MaxShrinkAttempts,
            TestContext.Current.CancellationToken,
            DropPreviousValues
        );
        Assert.Contains("forgotten", small.Found, StringComparison.Ordinal);
        Assert.True(small.Steps.Count <= 4, small.ToString());
    }

    /// <summary>
    /// Runs several cluster pairs in parallel, each for several thousand requests, and stops at the first difference.
    /// </summary>
    async Task CompareAsync(Product product, int members, IReadOnlyList<int> seeds, int requests)
    {
        var found = new ConcurrentQueue<(int Seed, Difference Difference)>();
        var lanes = new ParallelOptions
        {
            MaxDegreeOfParallelism = members == 1 ? MaxParallelRuns : 1,
            CancellationToken = TestContext.Current.CancellationToken,
        };
        await Parallel.ForEachAsync(seeds, lanes, async (seed, _) =>
        {
            if (!found.IsEmpty)
                return;
            var difference = await SequenceAsync(product, members, seed, requests);
            // After a race in etcd, the two clusters have different states, so the comparison cannot continue.
            if (difference is { IsNondeterministic: true })
                output.WriteLine($"seed {seed} ends after {difference.Steps.Count} steps, at a known race in etcd");
            else if (difference is not null)
                found.Enqueue((seed, difference));
        });
        if (found.TryDequeue(out var first))
            await FailAsync(product, members, first.Seed, first.Difference);
    }

    async Task FailAsync(Product product, int members, int seed, Difference difference)
    {
        output.WriteLine(
            $"{product} differs from etcd with seed {seed} after {difference.Steps.Count} steps, at"
                + $" {difference.Steps[^1]}\nexpected:\n{difference.Expected}\nfound:\n{difference.Found}\nShrinking"
                + $" the sequence..."
        );
        var small = await Shrinker.ShrinkAsync(
            difference,
            product,
            members,
            MaxShrinkAttempts,
            TestContext.Current.CancellationToken
        );
        Assert.Fail($"{product} differs from etcd. {Seeds.Replay(seed)}\n{small}");
    }

    /// <summary>
    /// Runs consecutive sequences on one cluster pair. Each sequence has its own seed and watch streams, and ends by
    /// cleaning up any state that would affect the next sequence. The seed also determines the size of the keyspace:
    /// every third run uses a large keyspace.
    /// </summary>
    async Task<Difference?> SequenceAsync(
        Product product,
        int members,
        int seed,
        int count,
        Func<Step, string, string>? tamper = null
    )
    {
        await using var run = await DifferentialRun.StartAsync(
            product,
            members,
            TestContext.Current.CancellationToken,
            tamper
        );
        for (var done = 0; done < count; done += StepsPerSequence)
        {
            var number = done / StepsPerSequence;
            var generator = new RequestGenerator(
                (seed * 1_000) + number,
                wide: seed % 3 == 2,
                withAuth: number % 3 == 1,
                singleMember: members == 1
            );
            for (var n = 0; n < Math.Min(StepsPerSequence, count - done); n++)
            {
                if (await run.ExecuteAsync(generator.Next(run.Model)) is { } difference)
                    return difference;
            }
            foreach (var last in RequestGenerator.CleanupSteps(run.Model))
            {
                if (await run.ExecuteAsync(last) is { } difference)
                    return difference;
            }
        }
        output.WriteLine($"seed {seed}: {count} requests, {run.SuccessCount} succeeded, revision {run.Model.Revision}");
        return await run.FinishAsync();
    }
}
