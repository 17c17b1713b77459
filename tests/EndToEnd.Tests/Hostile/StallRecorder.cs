using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>Records the state of a member as soon as it stops responding, which its log cannot show.</summary>
static class StallRecorder
{
    static readonly TimeSpan Threshold = TimeSpan.FromSeconds(4);
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Writes a key until it is stopped or a write stalls.</summary>
    /// <returns>A message that names the recording, or <c>null</c> if no write stalled.</returns>
    public static async Task<string?> WatchAsync(MemberProcess member, CancellationToken stop)
    {
        var probe = new PutRequest { Key = ByteString.CopyFromUtf8("probe") };
        for (; !stop.IsCancellationRequested; await Task.Delay(Interval, CancellationToken.None))
        {
            var put = new KV.KVClient(member.Channel).PutAsync(probe, cancellationToken: stop).ResponseAsync;
            if (await Task.WhenAny(put, Task.Delay(Threshold, CancellationToken.None)) != put)
                return Dump(member);
        }
        return null;
    }

    /// <summary>The kernel's view distinguishes a deadlock from a slow disk and from a lack of CPU time.</summary>
    static string Dump(MemberProcess member)
    {
        var dump = new StringBuilder($"A write stalled for {Threshold.TotalSeconds} s.\n");
        foreach (var file in new[] { "loadavg", "pressure/cpu", "pressure/io", "pressure/memory" })
            dump.Append(file).Append(": ").AppendLine(Read($"/proc/{file}"));
        foreach (var thread in Directory.GetDirectories($"/proc/{member.ProcessId}/task"))
            dump.AppendLine(Read($"{thread}/stat")).AppendLine(Read($"{thread}/stack"));
        var path = Path.Combine(
            Directory.CreateDirectory(Repository.At("out/test")).FullName,
            $"stall-{member.ProcessId}.txt"
        );
        File.WriteAllText(path, dump.Append(member.Log()).ToString());
        return $"A write stalled. {path} has the threads and the log of the member.";
    }

    static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}
