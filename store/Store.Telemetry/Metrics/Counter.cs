namespace Store.Telemetry.Metrics;

/// <summary>A thread-safe value for a Prometheus counter or gauge.</summary>
public sealed class Counter : IMetric
{
    long value;

    public long Value => Volatile.Read(ref value);

    public void Add(long amount = 1) => Interlocked.Add(ref value, amount);

    public void Set(long amount) => Volatile.Write(ref value, amount);

    public IEnumerable<Sample> Samples(string labels) => [new(labels, Value)];
}
