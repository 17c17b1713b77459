using System.Globalization;

namespace Benchmarks;

/// <summary>Sums up what the members consume, across their restarts.</summary>
sealed class MemberUsage(IReadOnlyList<MemberProcess> members)
{
    readonly Dictionary<int, (TimeSpan First, TimeSpan Last)> cpuByProcess = [];
    readonly Dictionary<int, int> snapshotsByProcess = [];

    /// <summary>The CPU time of all members since the first sample.</summary>
    public TimeSpan Cpu => cpuByProcess.Values.Aggregate(TimeSpan.Zero, (sum, cpu) => sum + cpu.Last - cpu.First);

    /// <summary>The same for one member that has not restarted.</summary>
    public TimeSpan CpuOf(MemberProcess member) =>
        cpuByProcess[member.ProcessId].Last - cpuByProcess[member.ProcessId].First;

    /// <summary>The highest sample of any member.</summary>
    public long ResidentBytes { get; private set; }

    /// <summary>Like <see cref="ResidentBytes"/>, but without mapped files, which the kernel can evict.</summary>
    public long AnonymousBytes { get; private set; }

    /// <summary>The largest sample of any member's data directory.</summary>
    public long DiskBytes { get; private set; }

    /// <summary>The most data that counted toward the quota before a compaction. Only the store is sampled.</summary>
    public long QuotaBytes { get; private set; }

    /// <summary>Like <see cref="QuotaBytes"/>, but the memory that counted toward the state limit.</summary>
    public long StateBytes { get; private set; }

    /// <summary>The number of snapshots that the members have received to catch up.</summary>
    public int Snapshots => snapshotsByProcess.Values.Sum();

    public void Sample()
    {
        var isFirst = cpuByProcess.Count == 0;
        foreach (var member in members.Where(member => member.IsRunning))
        {
            var cpu = member.Cpu();
            var first = isFirst ? cpu : cpuByProcess.GetValueOrDefault(member.ProcessId).First;
            cpuByProcess[member.ProcessId] = (first, cpu);
            ResidentBytes = Math.Max(ResidentBytes, member.ResidentBytes());
            AnonymousBytes = Math.Max(AnonymousBytes, member.AnonymousBytes());
            DiskBytes = Math.Max(DiskBytes, FileSpace.BytesOf(member));
        }
    }

    /// <summary>Samples the sizes that peak before a compaction, which are the same on all members.</summary>
    public async Task SampleStoreAsync()
    {
        foreach (var member in members.Where(member => member.IsRunning))
        {
            try
            {
                var inUse = await member.MetricAsync("etcd_mvcc_db_total_size_in_use_in_bytes");
                QuotaBytes = Math.Max(QuotaBytes, (long)inUse);
                StateBytes = Math.Max(StateBytes, (long)await member.MetricAsync("storecluster_memory_state_bytes"));
                return;
            }
            catch (HttpRequestException)
            {
                // The member is restarting.
            }
        }
    }

    /// <summary>Reads a member's counter, which must be done before the member stops.</summary>
    public async Task CountSnapshotsAsync(MemberProcess member, CancellationToken stop)
    {
        using var http = new HttpClient(member.NewHandler());
        snapshotsByProcess[member.ProcessId] = (await http.GetStringAsync($"{member.ClientUrl}/metrics", stop))
            .Split('\n')
            .Where(line => line.StartsWith("etcd_network_snapshot_receive_success", StringComparison.Ordinal))
            .Sum(line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
