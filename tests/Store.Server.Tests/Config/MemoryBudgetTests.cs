using Store.Config;
using Store.Node.Memory;
using Store.Protocol;
using Store.Telemetry.Logging;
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
    public void Sizes_are_parsed_in_common_notation_and_in_Kubernetes_notation(string text, long? bytes) =>
        Assert.Equal(bytes, ByteSize.Parse(text));

    [Theory]
    [InlineData(256, 1e6, 512)]
    [InlineData(16_384, 1_024.0, 512)]
    [InlineData(16_384, 20_000.0, 2_000)]
    [InlineData(16_384, 1e19, 32_768)]
    public void Open_database_files_are_limited_by_the_budget_and_the_descriptor_limit(
        long budget,
        double descriptors,
        int files
    ) => Assert.Equal(files, new MemoryBudget(budget * MiB).Engine.OpenFiles(descriptors));

    /// <summary>The .NET runtime reports three quarters of the container's memory limit as available.</summary>
    [Theory]
    [InlineData(384, 512, true)]
    [InlineData(96, 128, true)]
    [InlineData(6_144, 8_192, true)]
    [InlineData(24_000, 24_000, false)]
    public void The_default_budget_is_the_memory_limit_of_the_container(long heap, long budget, bool isLimit) =>
        Assert.Equal(new(budget * MiB, isLimit), MemoryBudget.FromHeapLimit(heap * MiB, 24_000 * MiB));

    [Theory]
    [InlineData(256, true)]
    [InlineData(512, true)]
    [InlineData(1_024, true)]
    [InlineData(262_144, true)]
    [InlineData(1_024, false)]
    [InlineData(262_144, false)]
    public void The_shares_fit_in_the_budget_and_leave_room_for_keys(long budget, bool isLimit)
    {
        var m = new MemoryBudget(budget * MiB, isLimit);
        var shared = m.Shared;
        Assert.Equal(m.Bytes, m.Runtime + m.Engine.Total + m.Work.Total + shared.Total);
        Assert.All([shared.Clients, shared.Connections, shared.Values], share =>
            Assert.InRange(share.Min, 1, share.Usual)
        );
        Assert.InRange(m.State, m.FirstLevel.State, m.Bytes / 2);
        Assert.InRange(m.StateCeiling, 2 * m.State, m.Heap);
        // The limit must fit the response to the largest possible put, whose previous value is counted twice.
        Assert.True(m.Work.ResponsesPerClient > 2 * 1536 * 1024 + 1024);
    }

    /// <summary>The values are those of the metric in version 0.1.0.</summary>
    [Theory]
    [InlineData(256, 13_098_314)]
    [InlineData(512, 39_612_875)]
    [InlineData(2_048, 198_700_237)]
    [InlineData(20_000, 3_897_758_127)]
    public void The_state_limit_of_the_first_level_is_that_of_its_release(long budget, long limit) =>
        Assert.Equal(limit, new MemoryBudget(budget * MiB).LimitsWith(0).At(FeatureLevels.First).StateBytes);

    [Theory]
    [InlineData(256)]
    [InlineData(4_096)]
    public void The_classes_never_exceed_the_shared_memory_once_each_keeps_to_its_limit(long budget)
    {
        var shared = new MemoryBudget(budget * MiB).Shared;
        var random = new Random(1);
        for (var i = 0; i < 10_000; i++)
        {
            var used = new MemoryUsage(Some(), Some(), Some());
            used = used with { Watchers = Math.Min(used.Watchers, shared.Divide(used).Watchers) };
            used = used with { Connections = Math.Min(used.Connections, shared.Divide(used).Connections) };
            var limits = shared.Divide(used);

            Assert.InRange(limits.Clients, shared.Clients.Min, shared.Clients.Usual);
            Assert.InRange(limits.Connections, shared.Connections.Min, shared.Total);
            Assert.InRange(limits.Values, shared.Values.Min, shared.Values.Usual);
            var total = used.State + used.Connections + used.Watchers + limits.Clients + 2 * limits.Values;
            Assert.InRange(total, 0, shared.Total);
        }

        long Some() => random.Next(4) == 0 ? 0 : random.NextInt64(shared.Spare);
    }

    [Fact]
    public void Watchers_get_what_keys_and_the_cache_leave_and_connections_take_their_share_back()
    {
        var budget = new MemoryBudget(1_024 * MiB);
        var shared = budget.Shared;
        var idle = shared.Divide(default);
        var watching = shared.Divide(new MemoryUsage(State: 0, Connections: 0, idle.Watchers));
        var full = shared.Divide(new MemoryUsage(budget.State, Connections: 0, Watchers: 0));

        Assert.InRange(idle.Watchers, budget.State * 3 / 2, shared.Spare);
        Assert.Equal((shared.Values.Usual, shared.Values.Min), (idle.Values, watching.Values));
        Assert.Equal(shared.Connections.Usual, watching.Connections);
        Assert.Equal(idle.Watchers - budget.State, full.Watchers);
    }

    [Fact]
    public void The_budget_is_read_from_the_flag_and_from_its_environment_variable()
    {
        Assert.Equal(new(256 * MiB), Options(_ => null, "--memory-budget=256MiB").Memory);
        Assert.Equal(4 * MiB, Options(_ => null, "--memory-budget=256MiB").MaxReadResponseBytes);
        Assert.Equal(300 * MiB, Options(name => name == "ETCD_MEMORY_BUDGET" ? "300Mi" : null).Memory.Bytes);
        Assert.Equal(MemoryBudget.Default, Options(_ => null).Memory);
    }

    [Theory]
    [InlineData(3_072, "--memory-budget=8GiB", "--memory-budget 8GiB .*3072MiB.*container's memory limit")]
    [InlineData(128, "--memory-budget=0", "128MiB .*256MiB.*container's memory limit")]
    public void A_budget_that_cannot_be_met_is_rejected_with_advice(long limit, string flag, string pattern)
    {
        var flags = FlagValues.Parse([flag], _ => null);
        Assert.Matches(
            pattern,
            Assert.Throws<ConfigurationException>(() => MemoryFlags.Read(flags, new(limit * MiB))).Message
        );
    }

    [Fact]
    public void A_request_size_limit_that_is_too_large_for_the_budget_is_rejected_at_startup()
    {
        var result = CommandLine.Parse(["--memory-budget=256MiB", "--max-request-bytes=10485760"], _ => null);
        Assert.Matches(@"--max-request-bytes.*\b5592405\b", Assert.IsType<CommandLine.Invalid>(result).Message);
    }

    static ServerOptions Options(Func<string, string?> environment, params string[] arguments) =>
        Assert.IsType<CommandLine.Serve>(CommandLine.Parse(arguments, environment)).Options;
}
