using Store.Protocol;

namespace Store.Server;

/// <summary>The flags that limit the member's memory; etcd has none.</summary>
static class MemoryFlags
{
    public const string Budget = "memory-budget";

    public static MemoryBudget Read(FlagValues flags) => Read(flags, MemoryBudget.Available);

    internal static MemoryBudget Read(FlagValues flags, MemoryBudget available)
    {
        var least = FlagSyntax.Size(MemoryBudget.LeastBytes);
        if (available.Bytes < MemoryBudget.LeastBytes)
            throw new ConfigurationException(
                $"the memory limit of {available.Bytes >> 20}MiB is below the minimum of {least}; raise the"
                    + " container's memory limit"
            );
        var bytes = flags.Size(Budget);
        if (bytes is not 0 and < MemoryBudget.LeastBytes)
            throw new ConfigurationException($"--{Budget} must be at least {least}, not {flags.Text(Budget)}");
        if (bytes > available.Bytes)
            throw new ConfigurationException(
                $"--{Budget} {flags.Text(Budget)} is more than this process may use ({available.Bytes >> 20}MiB);"
                    + " lower it, or raise the container's memory limit"
            );
        return bytes == 0 ? available : new(bytes);
    }

    /// <exception cref="ConfigurationException">Requests of that size do not fit into the budget.</exception>
    public static int Fitting(int requestBytesMax, MemoryBudget memory) =>
        requestBytesMax <= memory.RequestBytes
            ? requestBytesMax
            : throw new ConfigurationException(
                $"--max-request-bytes {requestBytesMax} is too large for {memory.Bytes >> 20}MiB of memory; lower it"
                    + $" to {memory.RequestBytes}, or raise the memory limit"
            );

    /// <summary>Less than one large request would refuse what every client may do.</summary>
    public static long Answers(FlagValues flags, MemoryBudget memory) =>
        flags.Number("read-response-bytes-max") is var given and not 0 ? Math.Max(given, 1 << 20) : memory.Answers;
}
