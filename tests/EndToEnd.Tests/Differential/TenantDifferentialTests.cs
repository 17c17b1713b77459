using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs the random requests of <see cref="DifferentialTests"/> on a private etcd and as one tenant of a shared cluster.
/// Apart from revision numbers, the responses must be identical.
/// </summary>
public sealed class TenantDifferentialTests
{
    const int StepsPerSequence = 500;

    static readonly ByteString Everything = ByteString.CopyFrom(0);

    public static TheoryData<int> Runs =>
        [.. Seeds.For(fixedCount: 0, newCount: 1, soakCount: 4, regressions: 147883277)];

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task A_tenant_receives_the_responses_of_a_private_etcd(int seed)
    {
        var requests = DifferentialTests.Requests / 4;
        await using var run = await DifferentialRun.StartAsync(
            Product.Store,
            members: 1,
            TestContext.Current.CancellationToken,
            asTenant: true
        );
        foreach (var step in RandomSteps(run.Model, seed, requests).Concat(LargeSteps(run.Model)))
            AssertNone(await run.ExecuteAsync(step), seed);
        AssertNone(await run.FinishAsync(), seed);
        Assert.True(run.SuccessCount > requests / 2, $"only {run.SuccessCount} requests succeeded");
    }

    static void AssertNone(Difference? difference, int seed)
    {
        if (difference is not null)
            Assert.Fail($"{Seeds.Replay(seed)}\n{difference}");
    }

    static IEnumerable<Step> RandomSteps(ClientModel known, int seed, int requests)
    {
        for (var done = 0; done < requests; done += StepsPerSequence)
        {
            var generator = new RequestGenerator(
                seed * 10_000 + done,
                seed % 3 == 2,
                withAuth: false,
                singleMember: true
            );
            for (var n = 0; n < Math.Min(StepsPerSequence, requests - done); n++)
                if (generator.Next(known) is var step && TenantUnderTest.IsPermitted(step))
                    yield return step;
            yield return new Step.WatchReset();
        }
    }

    /// <summary>Returns steps whose responses are large enough to be streamed or fragmented.</summary>
    static IEnumerable<Step> LargeSteps(ClientModel known)
    {
        const long Lease = 5_000;
        var all = new RangeRequest { Key = Everything, RangeEnd = Everything };
        yield return new Step.Unary(new LeaseGrantRequest { ID = Lease, TTL = 3_600 });
        yield return new Step.WatchCreate(
            0,
            new()
            {
                Key = Everything,
                RangeEnd = Everything,
                PrevKv = true,
                Fragment = true,
            }
        );
        for (var i = 0; i < 12; i++)
        {
            var (key, value) = (ByteString.CopyFromUtf8($"large{i % 9}"), ByteString.CopyFrom(new byte[600_000 + i]));
            yield return new Step.Unary(
                new PutRequest
                {
                    Key = key,
                    Value = value,
                    Lease = i % 2 * Lease,
                }
            );
        }
        RangeRequest[] ranges =
        [
            all,
            new(all) { Revision = known.Revision - 3 },
            new(all) { SortOrder = RangeRequest.Types.SortOrder.Descend },
        ];
        foreach (var range in ranges)
        {
            yield return new Step.Unary(range);
            yield return new Step.Streamed(range);
        }
        yield return new Step.Unary(
            new DeleteRangeRequest
            {
                Key = Everything,
                RangeEnd = Everything,
                PrevKv = true,
            }
        );
    }
}
