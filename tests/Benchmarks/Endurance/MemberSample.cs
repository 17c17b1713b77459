using System.Diagnostics;
using System.Globalization;

namespace Benchmarks;

/// <summary>The metrics of one member that can explain a stall, at one point in time.</summary>
sealed class MemberSample
{
    const string GcPause = "dotnet_gc_pause_time_seconds_total";
    const string Collections = "dotnet_gc_collections_total";
    const string WalSync = "etcd_disk_wal_fsync_duration_seconds_bucket";
    const string Apply = "etcd_server_apply_duration_seconds_bucket";
    const string CompactionStep = "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_bucket";
    static readonly string[] Names = [GcPause, Collections, WalSync, Apply, CompactionStep];

    /// <summary>The values by metric name and by upper bound or generation, summed over all other labels.</summary>
    readonly Dictionary<(string Name, double Label), double> values = [];

    /// <summary>The time during which the metrics were read.</summary>
    public Period Taken { get; private set; }
    public long ResidentBytes { get; private set; }
    public TimeSpan Cpu { get; private set; }

    public static async Task<MemberSample> TakeAsync(MemberProcess member, HttpClient http, CancellationToken stop)
    {
        var started = Stopwatch.GetTimestamp();
        var page = await http.GetStringAsync(new Uri($"{member.ClientUrl}/metrics"), stop);
        var sample = new MemberSample
        {
            Taken = new(started, Stopwatch.GetTimestamp()),
            ResidentBytes = member.ResidentBytes(),
            Cpu = member.Cpu(),
        };
        foreach (var line in page.AsSpan().EnumerateLines())
            sample.Add(line);
        return sample;
    }

    /// <summary>Describes what happened since an earlier sample. Histograms give only an upper bound.</summary>
    public string Since(MemberSample before) =>
        $"GC {GcPauseMsSince(before):F0} ms in {Growth(before, Collections, 0):F0}"
        + $" ({FullCollectionsSince(before):F0} gen 2), fsync ≤ {Slowest(before, WalSync) * 1000:F0},"
        + $" apply ≤ {Slowest(before, Apply) * 1000:F0}, compaction step ≤ {Slowest(before, CompactionStep):F0}";

    public double GcPauseMsSince(MemberSample before) => Growth(before, GcPause, 0) * 1000;

    public double MeanGcPauseMsSince(MemberSample before) =>
        GcPauseMsSince(before) / Math.Max(1, Growth(before, Collections, 0));

    public double FullCollectionsSince(MemberSample before) => Growth(before, Collections, 2);

    double Growth(MemberSample before, string name, double label) =>
        values.GetValueOrDefault((name, label)) - before.values.GetValueOrDefault((name, label));

    /// <summary>Returns the lowest bound of a histogram that covers all new observations.</summary>
    double Slowest(MemberSample before, string name) =>
        Growth(before, name, double.PositiveInfinity) is > 0 and var all
            ? values.Keys.Where(k => k.Name == name && Growth(before, name, k.Label) >= all).Min(k => k.Label)
            : 0;

    void Add(ReadOnlySpan<char> line)
    {
        foreach (var name in Names)
        {
            if (!line.StartsWith(name))
                continue;
            var key = (name, Label(line, name == Collections ? "=\"gen" : "le=\""));
            values[key] = values.GetValueOrDefault(key) + Number(line[(line.LastIndexOf(' ') + 1)..]);
        }
    }

    static double Label(ReadOnlySpan<char> line, string prefix)
    {
        if (line.LastIndexOf(prefix) is not (>= 0 and var at))
            return 0;
        var value = line[(at + prefix.Length)..];
        return Number(value[..value.IndexOf('"')]);
    }

    static double Number(ReadOnlySpan<char> text) =>
        text is "+Inf" ? double.PositiveInfinity : double.Parse(text, CultureInfo.InvariantCulture);
}
