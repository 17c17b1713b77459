using Store.Node.Memory;
using Store.Node.Peers;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags that limit the member's memory.</summary>
static class MemoryFlags
{
    const string Budget = "memory-budget";

    /// <summary>Two such requests and an append's other entries fit into one frame between members. etcd takes more,
    /// but advises against more than 10 MiB.</summary>
    const int RequestBytesLimit = FrameBuffer.FrameBytesMax / 2;

    public static readonly IReadOnlyList<Flag> All =
    [
        Number("max-request-bytes", "1572864", "Bytes of one request."),
        Size(
            Budget,
            "0",
            "Ours: memory for the whole process, such as 1GiB, and at least 256MiB. 0 is the container's limit,"
                + " or the machine's memory where there is none."
        ),
        Number(
            "read-response-bytes-max",
            "0",
            "Ours: memory for the large answers of one client; more of them queue, and a command whose answer"
                + " takes more is refused. 0 is about 2 % of --memory-budget, 128 MiB at most."
        ),
    ];

    public static MemoryBudget Read(FlagValues flags) => Read(flags, MemoryBudget.Available);

    internal static MemoryBudget Read(FlagValues flags, MemoryBudget available)
    {
        var least = FlagSyntax.Size(MemoryBudget.LeastBytes);
        if (available.Bytes < MemoryBudget.LeastBytes)
            throw new ConfigurationException(
                $"the memory limit of {available.Bytes >> 20}MiB is below the minimum of {least}; raise the"
                    + " container's memory limit"
            );
        var bytes = flags[Budget].Size;
        if (bytes is not 0 and < MemoryBudget.LeastBytes)
            throw new ConfigurationException($"--{Budget} must be at least {least}, not {flags[Budget].Text}");
        if (bytes > available.Bytes)
            throw new ConfigurationException(
                $"--{Budget} {flags[Budget].Text} is more than this process may use ({available.Bytes >> 20}MiB);"
                    + " lower it, or raise the container's memory limit"
            );
        return bytes == 0 ? available : new(bytes);
    }

    public static int RequestBytes(FlagValues flags, MemoryBudget memory)
    {
        var flag = flags["max-request-bytes"];
        if (flag.Number <= RequestBytesLimit)
            return Fitting(flag.InRange(1, RequestBytesLimit), memory);
        flag.Notice($"is lowered to {RequestBytesLimit}, the most that there is");
        return Fitting(RequestBytesLimit, memory);
    }

    static int Fitting(int requestBytesMax, MemoryBudget memory) =>
        requestBytesMax <= memory.RequestBytes
            ? requestBytesMax
            : throw new ConfigurationException(
                $"--max-request-bytes {requestBytesMax} is too large for {memory.Bytes >> 20}MiB of memory; lower it"
                    + $" to {memory.RequestBytes}, or raise the memory limit"
            );

    /// <summary>Less than one large request would refuse what every client may do.</summary>
    public static long ResponseBytes(FlagValues flags, MemoryBudget memory) =>
        flags["read-response-bytes-max"].Number is var given and not 0 ? Math.Max(given, 1 << 20) : memory.Answers;
}
