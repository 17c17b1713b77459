using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Opens many connections to one member at once, as clients do after a restart. Each sends one read and stays open.
/// </summary>
static class ConnectionsBenchmark
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    public static async Task<string> RunAsync(Options options, CancellationToken stop)
    {
        var table = new StringBuilder(
            """

            | connections | product | seconds | failed | CPU seconds of the member | peak resident MiB |
            |---|---|---|---|---|---|

            """
        );
        foreach (var contender in options.Contenders.Reverse())
        {
            await using var target = new Target(contender, size: 1, options);
            await target.StartAsync(stop);
            table.AppendLine($"| {options.Connections:N0} | {contender} | {await MeasureAsync(target.Leader)} |");
        }
        return table.ToString();

        async Task<string> MeasureAsync(MemberProcess member)
        {
            var channels = Enumerable.Range(0, options.Connections).Select(_ => ChannelTo(member)).ToList();
            try
            {
                var (cpu, elapsed) = (member.Cpu(), Stopwatch.StartNew());
                var reads = await Task.WhenAll(channels.Select(channel => TryReadAsync(channel, stop)));
                return $"{elapsed.Elapsed.TotalSeconds:N1} | {reads.Count(hasSucceeded => !hasSucceeded):N0}"
                    + $" | {(member.Cpu() - cpu).TotalSeconds:N1} | {member.PeakResidentBytes() >> 20:N0}";
            }
            finally
            {
                channels.ForEach(channel => channel.Dispose());
            }
        }
    }

    static GrpcChannel ChannelTo(MemberProcess member)
    {
        var handler = member.NewHandler();
        handler.ConnectTimeout = Timeout;
        // Separate clients could not resume each other's sessions.
        handler.SslOptions.AllowTlsResume = false;
        return GrpcChannel.ForAddress(member.ClientUrl, new() { HttpHandler = handler, DisposeHttpClient = true });
    }

    static async Task<bool> TryReadAsync(GrpcChannel channel, CancellationToken stop)
    {
        try
        {
            var request = new RangeRequest { Key = ByteString.CopyFromUtf8("key") };
            await new KV.KVClient(channel).RangeAsync(request, null, DateTime.UtcNow + Timeout, stop);
            return true;
        }
        catch (RpcException) when (!stop.IsCancellationRequested)
        {
            return false;
        }
    }
}
