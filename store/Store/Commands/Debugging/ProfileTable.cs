using System.Globalization;
using System.IO.Compression;
using System.Text;
using Store.Protocol.Profiles;

namespace Store;

/// <summary>A profile in a few lines, for those who have no program at hand that draws it.</summary>
static class ProfileTable
{
    /// <param name="file">pprof: protobuf in gzip, with CPU time and time without a processor for each thread.</param>
    public static string Of(byte[] file)
    {
        using var unpacked = new GZipStream(new MemoryStream(file), CompressionMode.Decompress);
        var profile = Profile.Parser.ParseFrom(unpacked);
        var names = profile.Function.ToDictionary(function => function.Id, function => function.Name);
        var text = new StringBuilder("THREAD               CPU   NO CPU\n");
        foreach (var sample in profile.Sample.OrderByDescending(sample => sample.Value.Max()))
            Add(profile.StringTable[(int)names[sample.LocationId[0]]], sample.Value[0], sample.Value[1]);
        Add("all", profile.Sample.Sum(sample => sample.Value[0]), profile.Sample.Sum(sample => sample.Value[1]));
        return text.ToString();

        void Add(string thread, long cpu, long denied) =>
            text.Append(
                CultureInfo.InvariantCulture,
                $"{thread, -15} {100.0 * cpu / profile.DurationNanos, 6:0.0} %"
                    + $" {100.0 * denied / profile.DurationNanos, 6:0.0} %\n"
            );
    }
}
