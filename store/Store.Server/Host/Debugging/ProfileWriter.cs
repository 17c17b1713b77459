using System.IO.Compression;
using Google.Protobuf;
using Store.Protocol.Profiles;
using ValueType = Store.Protocol.Profiles.ValueType;

namespace Store.Server;

/// <summary>
/// CPU time by stack, and the time without a processor, written as pprof and everything that reads its files want it:
/// protobuf in gzip.
/// </summary>
sealed class ProfileWriter
{
    readonly Profile profile = new() { StringTable = { "" } };
    readonly Dictionary<string, ulong> locations = new(StringComparer.Ordinal);

    public ProfileWriter(DateTimeOffset started, TimeSpan duration)
    {
        profile.TimeNanos = started.ToUnixTimeMilliseconds() * 1_000_000;
        profile.DurationNanos = (long)duration.TotalNanoseconds;
        var cpu = new ValueType { Type = Text("cpu"), Unit = Text("nanoseconds") };
        profile.SampleType.Add(cpu);
        profile.SampleType.Add(new ValueType { Type = Text("denied"), Unit = Text("nanoseconds") });
        profile.DefaultSampleType = cpu.Type;
        profile.PeriodType = cpu;
        profile.Period = 1;
    }

    /// <param name="stack">The innermost function first.</param>
    /// <param name="denied">How long it wanted a processor and had none.</param>
    public void Add(IEnumerable<string> stack, TimeSpan cpu, TimeSpan denied)
    {
        var sample = new Protocol.Profiles.Sample
        {
            Value = { (long)cpu.TotalNanoseconds, (long)denied.TotalNanoseconds },
        };
        sample.LocationId.AddRange(stack.Select(LocationOf));
        profile.Sample.Add(sample);
    }

    public byte[] Write()
    {
        using var file = new MemoryStream();
        using (var gzip = new GZipStream(file, CompressionLevel.Fastest))
            profile.WriteTo(gzip);
        return file.ToArray();
    }

    ulong LocationOf(string function)
    {
        if (locations.TryGetValue(function, out var id))
            return id;
        locations[function] = id = (ulong)locations.Count + 1;
        profile.Function.Add(new Function { Id = id, Name = Text(function) });
        profile.Location.Add(new Location { Id = id, Line = { new Line { FunctionId = id } } });
        return id;
    }

    long Text(string text)
    {
        profile.StringTable.Add(text);
        return profile.StringTable.Count - 1;
    }
}
