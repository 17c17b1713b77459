using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

public sealed class RunningRequestTests
{
    [Fact]
    public void In_flight_requests_are_listed_oldest_first_and_completed_requests_are_omitted()
    {
        var running = new RunningRequests();
        running.Enter("/young", Rpc.FlowControl.Client.Anonymous, 3_000_000_000);
        var ended = running.Enter("/ended", Rpc.FlowControl.Client.Anonymous, 2_000_000_000);
        running.Enter("/old", Rpc.FlowControl.Client.Anonymous, 1_000_000_000);
        ended.End();
        Assert.Equal(["/old", "/young"], Methods(running));
    }

    [Fact]
    public void Requests_beyond_the_listing_limit_still_run()
    {
        var running = new RunningRequests();
        var all = Enumerable
            .Range(0, RunningRequests.MaxListedRequests + 10)
            .Select(i => running.Enter("/a", Rpc.FlowControl.Client.Anonymous, i + 1))
            .ToList();
        Assert.Equal(RunningRequests.MaxListedRequests, Methods(running).Count());
        all.ForEach(request => request.End());
        Assert.Empty(Methods(running));
    }

    [Fact]
    public async Task Concurrent_requests_never_share_a_slot()
    {
        var running = new RunningRequests();
        await Parallel.ForAsync(0, 100_000, TestContext.Current.CancellationToken, async (i, _) =>
        {
            var request = running.Enter("/a", Rpc.FlowControl.Client.Anonymous, i + 1);
            if (i % 100 == 0)
                await Task.Yield();
            Assert.Equal(i + 1, request.Started);
            request.End();
        });
        Assert.Empty(Methods(running));
    }

    static IEnumerable<string> Methods(RunningRequests running) =>
        running.GetSnapshot(_ => "").Select(line => line.Method);
}
