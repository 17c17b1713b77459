namespace Store.Telemetry.Metrics;

/// <summary>
/// What .NET tells of itself: collections, heap, thread pool, locks. Named as OpenTelemetry names it, as far as
/// Prometheus likes the names.
/// </summary>
public static class RuntimeMetrics
{
    static readonly string[] Generations = ["gen0", "gen1", "gen2", "loh", "poh"];

    public static void Register()
    {
        MetricRegistry.Add("dotnet_gc_collections_total", "counter", "Collections since the start.", () =>
            Enumerable.Range(0, GC.MaxGeneration + 1).Select(n => Of(n, GC.CollectionCount(n)))
        );
        MetricRegistry.Counter(
            "dotnet_gc_pause_time_seconds_total",
            "Time for which collections held everything up.",
            () => GC.GetTotalPauseDuration().TotalSeconds
        );
        MetricRegistry.Counter("dotnet_gc_heap_total_allocated_bytes_total", "Bytes allocated since the start.", () =>
            GC.GetTotalAllocatedBytes()
        );
        MetricRegistry.Add(
            "dotnet_gc_last_collection_heap_size_bytes",
            "gauge",
            "Heap after the last collection.",
            () => OfEach(generation => generation.SizeAfterBytes)
        );
        MetricRegistry.Add(
            "dotnet_gc_last_collection_heap_fragmentation_size_bytes",
            "gauge",
            "Holes in the heap after the last collection.",
            () => OfEach(generation => generation.FragmentationAfterBytes)
        );
        MetricRegistry.Gauge("dotnet_thread_pool_threads", "Threads of the thread pool.", () => ThreadPool.ThreadCount);
        MetricRegistry.Gauge("dotnet_thread_pool_queue_length", "Work that waits for a thread of the pool.", () =>
            ThreadPool.PendingWorkItemCount
        );
        MetricRegistry.Counter("dotnet_thread_pool_work_item_count_total", "Work that the thread pool has done.", () =>
            ThreadPool.CompletedWorkItemCount
        );
        MetricRegistry.Counter(
            "dotnet_monitor_lock_contentions_total",
            "How often a thread had to wait for a lock.",
            () => Monitor.LockContentionCount
        );
        MetricRegistry.Gauge("dotnet_timers", "Timers that run.", () => Timer.ActiveCount);
    }

    static Sample[] OfEach(Func<GCGenerationInfo, long> value)
    {
        var generations = GC.GetGCMemoryInfo(GCKind.Any).GenerationInfo;
        var samples = new Sample[Math.Min(generations.Length, Generations.Length)];
        for (var i = 0; i < samples.Length; i++)
            samples[i] = Of(i, value(generations[i]));
        return samples;
    }

    static Sample Of(int generation, long value) =>
        new(Labels.Of(("gc_heap_generation", Generations[generation])), value);
}
