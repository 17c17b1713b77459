using Store.Protocol;
using Store.State.Membership;
using Store.State.Views;
using Store.Storage;

namespace Store.Node.Memory;

/// <summary>
/// Divides the memory of the process. <see cref="Runtime"/>, <see cref="Engine"/> and <see cref="Work"/> have fixed
/// sizes. The rest is <see cref="Shared"/>, and the state may take half of what can be spared there. All values are in
/// bytes. See docs/design/memory.md for how each limit is enforced.
/// </summary>
/// <param name="Bytes">
/// The total budget, which is the value of --memory-budget. It defaults to the container's memory limit, or to the
/// machine's memory if there is no limit.
/// </param>
/// <param name="IsLimit">
/// Whether the budget is an actual memory limit. It is <c>false</c> if the budget is the machine's memory, which the
/// member shares with other processes.
/// </param>
public sealed record MemoryBudget(long Bytes, bool IsLimit = true)
{
    const long MiB = 1 << 20;

    public const long MinBytes = 256 * MiB;

    /// <summary>The memory that the runtime detected at process start. It may be below the minimum budget.</summary>
    public static MemoryBudget Available { get; } =
        FromHeapLimit(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, MachineBytes());

    /// <summary>The budget of a member that runs on this machine without a memory limit.</summary>
    public static MemoryBudget Machine => new(MachineBytes(), IsLimit: false);

    /// <summary>The budget for commands that open a data directory without serving it.</summary>
    public static MemoryBudget Default { get; } = Available with { Bytes = Math.Max(Available.Bytes, MinBytes) };

    /// <summary>
    /// Returns the smallest budget, in round steps, that a state fills to at most 70%, above which an alert fires.
    /// </summary>
    /// <param name="level">The feature level at which the state was measured.</param>
    /// <param name="logBytes">The size of a log that must be loaded together with the state.</param>
    public static MemoryBudget For(long stateBytes, uint level, long logBytes = 0)
    {
        const long MaxBytes = 1L << 50;
        var budget = new MemoryBudget(MinBytes);
        while (budget.Bytes < MaxBytes && (budget.StateAt(level) / 10 * 7 < stateBytes || budget.Heap / 2 < logBytes))
            budget = new MemoryBudget(budget.Bytes + (1L << (int)long.Log2(budget.Bytes)) / 4);
        return budget;
    }

    public static MemoryBudget For(StateView view) => For(view.ResidentBytes, view.MemoryLevel);

    /// <summary>Returns the remedy for a cluster whose state needs this much memory.</summary>
    public static string AdviceFor(long stateBytes, uint level) =>
        "raise the memory budget of every member (--memory-budget, or the memory limit) to at least"
        + $" {For(stateBytes, level)}";

    public static string AdviceFor(StateView view) => AdviceFor(view.ResidentBytes, view.MemoryLevel);

    /// <summary>Returns the budget in the syntax of --memory-budget.</summary>
    public override string ToString() => Bytes % (1024 * MiB) == 0 ? $"{Bytes >> 30}GiB" : $"{Bytes >> 20}MiB";

    /// <summary>Derives the budget from the runtime's heap limit.</summary>
    /// <param name="heap">
    /// The runtime's default heap limit. In a container with a memory limit, this is three quarters of that limit.
    /// Otherwise, it is the machine's memory.
    /// </param>
    internal static MemoryBudget FromHeapLimit(long heap, long machine) =>
        heap < machine / 10 * 9 ? new((heap * 4 / 3 + MiB / 2) / MiB * MiB) : new(machine, IsLimit: false);

    /// <summary>
    /// The memory size from which cache sizes are derived. Caches grow to their full capacity, so this value is capped
    /// at 2 GiB when there is no memory limit.
    /// </summary>
    long CacheBasis => IsLimit ? Bytes : Math.Min(Bytes, 2048 * MiB);

    /// <summary>
    /// The memory for code, thread stacks, garbage collector tables and kernel memory charged to the process.
    /// </summary>
    public long Runtime => 44 * MiB + Bytes / 64;

    public EngineMemory Engine => new(CacheBasis);

    /// <summary>The memory that the garbage collector's heap and the key index have together.</summary>
    public long Heap => Bytes - Runtime - Engine.Total;

    public WorkMemory Work => new(Heap, CacheBasis);

    public SharedMemory Shared
    {
        get
        {
            var clients = Math.Min(Work.Size(20, 12), 1024 * MiB);
            var connections = Math.Min(Work.Size(16, 6), 2048 * MiB);
            var values = (CacheBasis - 160 * MiB) * 4 / 59;
            return new SharedMemory(
                Heap - Work.Total,
                Clients: new Share(clients, Min: clients / 2),
                Connections: new Share(connections, Min: Math.Min(Work.Size(4, 64), connections)),
                Values: new Share(values, Min: Math.Max(values / 8, 2 * MiB))
            );
        }
    }

    /// <summary>
    /// The limit for the key index, leases, users and roles. Twice as much must fit, because a second version exists
    /// while a snapshot is installed or a long read retains an old one, and because deletions add history. At all other
    /// times, the other classes use that half.
    /// </summary>
    public long State => Shared.Spare / 2;

    /// <summary>
    /// The size of the state at which the member stops, before an allocation fails on an arbitrary thread. Above twice
    /// the limit, the state lives on idle queues, so that clients can still delete keys.
    /// </summary>
    public long StateCeiling => 2 * State + Work.Total / 3;

    public FirstLevelLimits FirstLevel => new(this);

    /// <summary>The size of the read-ahead buffer of one client socket.</summary>
    public long SocketBuffer => Math.Clamp(Shared.Connections.Usual / 1024, 32 << 10, MiB);

    /// <summary>
    /// The highest allowed value of --max-request-bytes. A request is copied several times before it reaches the disk.
    /// </summary>
    public long RequestBytes => Bytes / 48;

    public long StateAt(uint level) => level < FeatureLevels.LargeState ? FirstLevel.State : State;

    /// <param name="quotaBytes">The storage quota, or 0 for none.</param>
    public MemberLimits LimitsWith(long quotaBytes) =>
        new(State, StateCeiling, quotaBytes) { FirstLevelStateBytes = FirstLevel.State };

    static long MachineBytes() => LibC.Sysconf(LibC.PhysicalPages) * Environment.SystemPageSize;
}
