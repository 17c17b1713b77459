using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Testing.Load;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Checks that the benchmark of large clusters sends what a real API server sends.</summary>
public sealed partial class ApiServerRequestsTests
{
    const int PrefaceBytes = 24;

    const string Workload = """
        set -e
        kubectl create -f - <<<'{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: node}}'
        kubectl patch lease node -p '{"spec": {"holderIdentity": "node"}}'
        kubectl create -f - \
            <<<'{apiVersion: v1, kind: Event, metadata: {name: event}, involvedObject: {namespace: default}}'
        kubectl run pod --image pod
        kubectl delete pod pod
        kubectl get leases,pods,nodes
        """;

    [Fact]
    [Soak(Shard.KubernetesOnStore)]
    public async Task The_modeled_requests_have_the_fields_of_a_real_API_server()
    {
        var recordings = await RecordAsync();
        var messages = recordings.SelectMany(recording => MessagesIn(recording.ToArray())).ToList();
        var (key, value) = (ByteString.CopyFromUtf8("key"), ByteString.CopyFromUtf8("value"));

        (string Resource, IMessage Request)[] modeled =
        [
            ("leases", ApiServerRequests.Update(key, value, modRevision: 7)),
            ("pods", ApiServerRequests.Create(key, value)),
            ("pods", ApiServerRequests.Delete(key, modRevision: 7)),
            ("events", ApiServerRequests.Create(key, value, lease: 7)),
            ("pods", ApiServerRequests.List("/registry/pods/")),
            ("pods", ApiServerRequests.CurrentRevision("/registry/pods/")),
            ("pods", ApiServerRequests.Watch("/registry/pods/", startRevision: 7)),
        ];

        Assert.All(modeled, each =>
        {
            var prefix = ByteString.CopyFromUtf8($"/registry/{each.Resource}");
            var shapes = messages
                .Where(message => message.AsSpan().IndexOf(prefix.Span) >= 0)
                .Select(message => ShapeOf(each.Request.Descriptor.Parser, message))
                .ToHashSet();
            Assert.True(
                shapes.Contains(ShapeOf(each.Request)),
                $"{ShapeOf(each.Request)}\n{string.Join('\n', shapes)}"
            );
        });
        Assert.Contains(ApiServerRequests.Progress().ToByteArray(), messages);
    }

    static async Task<ConcurrentQueue<MemoryStream>> RecordAsync()
    {
        var port = Ports.Allocate();
        await using var member = await MemberProcess.StartSingleAsync();
        await using var proxy = new TcpProxy(port, member.ClientPort) { Recordings = [] };
        await using var kubernetes = new LocalKubernetes("requests", "10.94");
        await kubernetes.StartAsync(nodes: 0, $"http://127.0.0.1:{port}");
        (await kubernetes.ShellAsync(Workload, TimeSpan.FromMinutes(3))).Succeeded();
        return proxy.Recordings;
    }

    static List<byte[]> MessagesIn(ReadOnlySpan<byte> connection)
    {
        var (messages, streams) = (new List<byte[]>(), new Dictionary<int, MessageAssembler>());
        for (var rest = connection[Math.Min(PrefaceBytes, connection.Length)..]; rest.Length >= FrameHeader.Size; )
        {
            var frame = FrameHeader.Read(rest);
            var end = Math.Min(FrameHeader.Size + frame.Length, rest.Length);
            if (frame.Type == FrameType.Data)
            {
                streams.TryAdd(frame.Stream, new());
                streams[frame.Stream].Append(rest[FrameHeader.Size..end], message => messages.Add(message.ToArray()));
            }
            rest = rest[end..];
        }
        return messages;
    }

    /// <summary>The method is in the compressed headers, so a message may be of another type.</summary>
    static string? ShapeOf(MessageParser parser, byte[] message)
    {
        try
        {
            return ShapeOf(parser.ParseFrom(message));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    static string ShapeOf(IMessage request) => VariableField().Replace($"{request}", "${name}");

    [GeneratedRegex(
        "\"(?<name>key|value|rangeEnd|lease|modRevision|startRevision)\": \"(?!0\")[^\"]*\"",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    private static partial Regex VariableField();
}
