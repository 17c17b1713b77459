using Store.Node.Memory;
using Store.Node.Peers;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags that limit the member's memory use.</summary>
static class MemoryFlags
{
    public const string Budget = "memory-budget";

    /// <summary>
    /// The upper bound for --max-request-bytes. It ensures that one peer frame can carry an AppendEntries message with
    /// two requests of this size in addition to its other entries. etcd accepts larger values but recommends at most 10
    /// MiB.
    /// </summary>
    const int RequestBytesLimit = FrameBuffer.MaxFrameBytes / 2;

    public static readonly IReadOnlyList<Flag> All =
    [
        Number("max-request-bytes", "1572864", "Maximum size of a client request in bytes."),
        Size(
            Budget,
            "0",
            "Memory budget for the entire process, such as 1GiB. The minimum is 256MiB. 0 uses the container's memory"
                + " limit, or the machine's memory if there is no limit. (StoreCluster only)"
        ),
        Number(
            "max-read-response-bytes",
            "0",
            "Maximum memory for one client's large responses. Further responses are queued. If a single response"
                + " exceeds the limit, its request is rejected. 0 selects about 2% of --memory-budget, up to 128 MiB."
                + " (StoreCluster only)"
        ),
    ];

    public static MemoryBudget Read(FlagValues flags) => Read(flags, MemoryBudget.Available);

    internal static MemoryBudget Read(FlagValues flags, MemoryBudget available)
    {
        var minimum = FlagSyntax.Size(MemoryBudget.MinBytes);
        if (available.Bytes < MemoryBudget.MinBytes)
            throw new ConfigurationException(
                $"the memory limit of {available.Bytes >> 20}MiB is below the minimum of {minimum}; raise the"
                    + " container's memory limit"
            );
        var budget = Specified(flags) ?? available;
        if (budget.Bytes > available.Bytes)
            throw new ConfigurationException(
                $"--{Budget} {flags[Budget].Text} exceeds the memory available to this process"
                    + $" ({available.Bytes >> 20}MiB); lower it or raise the container's memory limit"
            );
        return budget;
    }

    /// <summary>Returns the budget in the flags, or <c>null</c> if they leave it to the environment.</summary>
    public static MemoryBudget? Specified(FlagValues flags) =>
        flags[Budget].Size switch
        {
            0 => null,
            < MemoryBudget.MinBytes => throw new ConfigurationException(
                $"--{Budget} must be at least {FlagSyntax.Size(MemoryBudget.MinBytes)}, not {flags[Budget].Text}"
            ),
            var bytes => new MemoryBudget(bytes),
        };

    public static int RequestBytes(FlagValues flags, MemoryBudget memory)
    {
        var flag = flags["max-request-bytes"];
        if (flag.Number <= RequestBytesLimit)
            return RequireWithinBudget(flag.InRange(1, RequestBytesLimit), memory);
        flag.Notice($"was lowered to the maximum of {RequestBytesLimit}");
        return RequireWithinBudget(RequestBytesLimit, memory);
    }

    static int RequireWithinBudget(int maxRequestBytes, MemoryBudget memory) =>
        maxRequestBytes <= memory.RequestBytes
            ? maxRequestBytes
            : throw new ConfigurationException(
                $"--max-request-bytes {maxRequestBytes} is too large for {memory.Bytes >> 20}MiB of memory; lower it"
                    + $" to {memory.RequestBytes}, or raise the memory limit"
            );

    /// <summary>
    /// Returns the response memory limit. An explicit limit is raised to at least 1 MiB, because a limit below the size
    /// of one large request would reject ordinary requests.
    /// </summary>
    public static long ResponseBytes(FlagValues flags, MemoryBudget memory) =>
        flags["max-read-response-bytes"].Number is var specified and not 0
            ? Math.Max(specified, 1 << 20)
            : memory.Work.ResponsesPerClient;
}
