using Store.Config;
using Store.Node.Memory;
using Store.Protocol;
using Xunit;

namespace Store.Server.Tests;

public sealed class MemoryBudgetTests
{
    const long MiB = 1 << 20;

    [Theory]
    [InlineData("0", 0L)]
    [InlineData("1048576", 1 * MiB)]
    [InlineData("512MiB", 512 * MiB)]
    [InlineData("512Mi", 512 * MiB)]
    [InlineData("1.5GiB", 1536 * MiB)]
    [InlineData("2 GiB", 2048 * MiB)]
    [InlineData("1TiB", 1024 * 1024 * MiB)]
    [InlineData("100000000TiB", null)]
    [InlineData("-1GiB", null)]
    [InlineData("1GB", null)]
    [InlineData("GiB", null)]
    [InlineData("", null)]
    public void Sizes_are_read_as_people_and_Kubernetes_write_them(string text, long? bytes) =>
        Assert.Equal(bytes, FlagSyntax.Size(text));

    /// <summary>The runtime reports three quarters of a container's limit.</summary>
    [Theory]
    [InlineData(384, 512, true)]
    [InlineData(96, 128, true)]
    [InlineData(6_144, 8_192, true)]
    [InlineData(24_000, 24_000, false)]
    public void The_default_is_the_containers_limit(long heap, long budget, bool isLimit) =>
        Assert.Equal(new(budget * MiB, isLimit), MemoryBudget.Of(heap * MiB, 24_000 * MiB));

    [Theory]
    [InlineData(256, true)]
    [InlineData(512, true)]
    [InlineData(1_024, true)]
    [InlineData(262_144, true)]
    [InlineData(1_024, false)]
    [InlineData(262_144, false)]
    public void The_shares_fit_into_the_budget_and_leave_room_for_keys(long budget, bool isLimit)
    {
        var m = new MemoryBudget(budget * MiB, isLimit);
        long[] heap = [m.Headroom, 2 * m.State, 2 * m.Values, m.Events, m.Log, m.Clients, m.Responses];
        heap = [.. heap, m.Connections, m.Peers, m.Diagnostics, m.Tokens];
        Assert.All(heap, share => Assert.True(share > 0));
        Assert.InRange(heap.Sum() + m.Engine + m.Runtime, m.Bytes - 1, m.Bytes);
        Assert.InRange(m.State, m.Bytes / 24, m.Bytes / 2);
        // The previous value of the largest put counts twice.
        Assert.True(m.Answers > 2 * 1536 * 1024 + 1024);
    }

    [Fact]
    public void The_flag_and_its_variables_reach_the_options()
    {
        Assert.Equal(new(256 * MiB), Options(_ => null, "--memory-budget=256MiB").Memory);
        Assert.Equal(4 * MiB, Options(_ => null, "--memory-budget=256MiB").ReadResponseBytesMax);
        Assert.Equal(300 * MiB, Options(name => name == "ETCD_MEMORY_BUDGET" ? "300Mi" : null).Memory.Bytes);
        Assert.Equal(MemoryBudget.Default, Options(_ => null).Memory);
    }

    [Theory]
    [InlineData(
        3_072,
        "--memory-budget=8GiB",
        "--memory-budget 8GiB is more than this process may use (3072MiB); lower it, or raise the"
            + " container's memory limit"
    )]
    [InlineData(
        128,
        "--memory-budget=0",
        "the memory limit of 128MiB is below the minimum of 256MiB; raise the container's memory limit"
    )]
    public void A_budget_that_cannot_be_kept_is_rejected_with_advice(long limit, string flag, string message)
    {
        var flags = FlagValues.Parse([flag], _ => null);
        Assert.Equal(
            message,
            Assert.Throws<ConfigurationException>(() => MemoryFlags.Read(flags, new(limit * MiB))).Message
        );
    }

    [Fact]
    public void Requests_that_are_too_large_for_the_budget_are_rejected_at_startup()
    {
        var wrong = CommandLine.Parse(["--memory-budget=256MiB", "--max-request-bytes=10485760"], _ => null);
        Assert.Contains(
            "lower it to 5592405",
            Assert.IsType<CommandLine.Wrong>(wrong).Message,
            StringComparison.Ordinal
        );
    }

    static ServerOptions Options(Func<string, string?> environment, params string[] arguments) =>
        Assert.IsType<CommandLine.Serve>(CommandLine.Parse(arguments, environment)).Options;
}
