using System.Collections.Concurrent;

namespace Store.Server;

/// <summary>A thread-safe number behind a Prometheus counter or gauge.</summary>
public sealed class Counter
{
    long value;

    public long Value => Volatile.Read(ref value);

    public void Add(long amount = 1) => Interlocked.Add(ref value, amount);

    public void Set(long amount) => Volatile.Write(ref value, amount);
}

/// <summary>One <see cref="Counter"/> per label set, created on first use.</summary>
public sealed class LabeledCounter
{
    /// <summary>Whoever reaches an open peer port can name members without end.</summary>
    public const int SetsMost = 4096;

    readonly ConcurrentDictionary<string, Counter> tallies = new(StringComparer.Ordinal);

    /// <summary>Of sets for which there is no room.</summary>
    readonly Counter others = new();

    public Counter Of(params IEnumerable<(string Name, string Value)> labels)
    {
        var set = Labels.Of(labels);
        return tallies.TryGetValue(set, out var tally) ? tally
            : tallies.Count < SetsMost ? tallies.GetOrAdd(set, _ => new())
            : others;
    }

    public void Add(long amount, params ReadOnlySpan<KeyValuePair<string, object?>> labels)
    {
        var named = new (string, string)[labels.Length];
        for (var i = 0; i < named.Length; i++)
            named[i] = (labels[i].Key, labels[i].Value?.ToString() ?? "");
        Of(named).Add(amount);
    }

    internal IEnumerable<Sample> Samples => tallies.Select(tally => new Sample(tally.Key, tally.Value.Value));
}
