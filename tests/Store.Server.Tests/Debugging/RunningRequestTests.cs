using Store.Rpc.FlowControl;
using Store.Rpc.SlowLog;
using Xunit;

namespace Store.Server.Tests;

public sealed class RunningRequestTests
{
    [Fact]
    public void Those_that_run_are_listed_the_oldest_first_and_those_that_have_ended_are_not()
    {
        var running = new RunningRequests();
        running.Enter("/young", Client.Anonymous, 3_000_000_000);
        var ended = running.Enter("/ended", Client.Anonymous, 2_000_000_000);
        running.Enter("/old", Client.Anonymous, 1_000_000_000);
        ended.End();
        Assert.Equal(["/old", "/young"], Methods(running));
    }

    [Fact]
    public void More_than_are_listed_run_all_the_same()
    {
        var running = new RunningRequests();
        var all = Enumerable
            .Range(0, RunningRequests.ListedMax + 10)
            .Select(i => running.Enter("/a", Client.Anonymous, i + 1))
            .ToList();
        Assert.Equal(RunningRequests.ListedMax, Methods(running).Count());
        all.ForEach(request => request.End());
        Assert.Empty(Methods(running));
    }

    [Fact]
    public async Task No_two_threads_get_the_same_one()
    {
        var running = new RunningRequests();
        await Parallel.ForAsync(0, 100_000, TestContext.Current.CancellationToken, async (i, _) =>
        {
            var request = running.Enter("/a", Client.Anonymous, i + 1);
            if (i % 100 == 0)
                await Task.Yield();
            Assert.Equal(i + 1, request.Started);
            request.End();
        });
        Assert.Empty(Methods(running));
    }

    static IEnumerable<string> Methods(RunningRequests running) => running.Now(_ => "").Select(line => line.Method);
}
