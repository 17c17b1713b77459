namespace Store.Telemetry.Metrics;

/// <summary>
/// Registers the .NET runtime metrics for garbage collection, the heap, the thread pool and locks. The names follow
/// OpenTelemetry, adapted to Prometheus naming conventions.
/// </summary>
public static class RuntimeMetrics
{
    static readonly string[] Generations = ["gen0", "gen1", "gen2", "loh", "poh"];

    public static void Register()
    {
        MetricRegistry.Add(
            "dotnet_gc_collections_total",
            "counter",
            "Total number of garbage collections since the process started.",
            () => Enumerable.Range(0, GC.MaxGeneration + 1).Select(n => GenerationSample(n, GC.CollectionCount(n)))
        );
        MetricRegistry.Counter(
            "dotnet_gc_pause_time_seconds_total",
            "Total time in seconds that the process was paused for garbage collection.",
            () => GC.GetTotalPauseDuration().TotalSeconds
        );
        MetricRegistry.Counter(
            "dotnet_gc_heap_total_allocated_bytes_total",
            "Total number of bytes allocated on the managed heap since the process started.",
            () => GC.GetTotalAllocatedBytes()
        );
        MetricRegistry.Add(
            "dotnet_gc_last_collection_heap_size_bytes",
            "gauge",
            "Size of the managed heap in bytes after the last garbage collection.",
            () => PerGeneration(generation => generation.SizeAfterBytes)
        );
        MetricRegistry.Add(
            "dotnet_gc_last_collection_heap_fragmentation_size_bytes",
            "gauge",
            "Fragmentation of the managed heap in bytes after the last garbage collection.",
            () => PerGeneration(generation => generation.FragmentationAfterBytes)
        );
        MetricRegistry.Gauge("dotnet_thread_pool_threads", "Number of thread pool threads.", () =>
            ThreadPool.ThreadCount
        );
        MetricRegistry.Gauge(
            "dotnet_thread_pool_queue_length",
            "Number of work items queued for the thread pool.",
            () => ThreadPool.PendingWorkItemCount
        );
        MetricRegistry.Counter(
            "dotnet_thread_pool_work_item_count_total",
            "Total number of work items completed by the thread pool.",
            () => ThreadPool.CompletedWorkItemCount
        );
        MetricRegistry.Counter(
            "dotnet_monitor_lock_contentions_total",
            "Total number of times that a thread had to wait for a lock.",
            () => Monitor.LockContentionCount
        );
        MetricRegistry.Gauge("dotnet_timers", "Number of active timers.", () => Timer.ActiveCount);
    }

    static Sample[] PerGeneration(Func<GCGenerationInfo, long> value)
    {
        var generations = GC.GetGCMemoryInfo(GCKind.Any).GenerationInfo;
        var samples = new Sample[Math.Min(generations.Length, Generations.Length)];
        for (var i = 0; i < samples.Length; i++)
            samples[i] = GenerationSample(i, value(generations[i]));
        return samples;
    }

    static Sample GenerationSample(int generation, long value) =>
        new(Labels.Format(("gc_heap_generation", Generations[generation])), value);
}
