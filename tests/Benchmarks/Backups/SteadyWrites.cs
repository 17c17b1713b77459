using Google.Protobuf;

namespace Benchmarks;

/// <summary>
/// An endless sequence of puts at 50 KB/s, one per revision. Three keys have their own periods, and the other puts
/// cycle through the remaining keys.
/// </summary>
sealed class SteadyWrites
{
    public const int PerSecond = 25;

    /// <summary>With its key and its revisions, a row has 2,000 bytes.</summary>
    public const int ValueBytes = 1_925;

    public const int RarePeriod = 86_400,
        MediumPeriod = 300,
        FrequentPeriod = 10;

    /// <summary>The seconds between the changes of the first keys. Each has its own put within a second.</summary>
    public static readonly int[] Periods = [RarePeriod, MediumPeriod, FrequentPeriod];

    public static readonly ByteString[] Keys =
    [
        .. Enumerable.Range(0, 10_000).Select(i => ByteString.CopyFromUtf8($"/registry/pods/default/service-{i:D5}")),
    ];

    static readonly ObjectText Text = new();
    static readonly byte[] Noise = CreateNoise();

    readonly Put[] latest = new Put[Keys.Length];
    long count;

    /// <param name="Key">An index into <see cref="Keys"/>.</param>
    public readonly record struct Put(int Key, long Revision, long CreateRevision, long Version);

    /// <summary>Returns the revision at the end of a number of seconds.</summary>
    public static long RevisionAt(int seconds) => 1 + (long)seconds * PerSecond;

    /// <summary>Returns the applied index at that time. Each second also has an entry with a timestamp.</summary>
    public static ulong IndexAt(int seconds) => (ulong)seconds * (PerSecond + 1);

    /// <summary>Returns the number of whole seconds before a revision.</summary>
    public static int SecondOf(long revision) => (int)((revision - 2) / PerSecond);

    /// <summary>Writes the value of a revision, which compresses about 3:1.</summary>
    public static void WriteValue(long revision, Span<byte> value)
    {
        var (seed, noise) = ((uint)(revision * ValueBytes), value.Length / 5);
        Noise.AsSpan((int)(seed % (Noise.Length - noise)), noise).CopyTo(value);
        Text.Slice(seed, value.Length - noise).Span.CopyTo(value[noise..]);
    }

    /// <summary>Returns the latest put of each key, oldest first.</summary>
    public List<Put> State() => [.. latest.Where(put => put.Version > 0).OrderBy(put => put.Revision)];

    public Put Next()
    {
        var (second, slot) = Math.DivRem(count, PerSecond);
        var key = (int)(
            slot < Periods.Length && second % Periods[slot] == 0
                ? slot
                : Periods.Length + count % (Keys.Length - Periods.Length)
        );
        var (revision, before) = (++count + 1, latest[key]);
        return latest[key] = new(
            key,
            revision,
            before.Version == 0 ? revision : before.CreateRevision,
            before.Version + 1
        );
    }

    public void Skip(int seconds)
    {
        for (var i = 0L; i < (long)seconds * PerSecond; i++)
            Next();
    }

    static byte[] CreateNoise()
    {
        var noise = new byte[16 << 20];
        new Random(1).NextBytes(noise);
        return noise;
    }
}
