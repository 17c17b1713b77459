using System.Buffers.Binary;
using System.Text;
using static Testing.Load.ProtobufReader;

namespace Benchmarks;

/// <summary>
/// Watches all Pods. The API server ends a watch that falls behind, so this class resumes after the last event, as
/// informers do. The delay counts toward the latency of the following events.
/// </summary>
/// <param name="start">The resource version after which to start.</param>
/// <param name="handler">Receives each changed Pod.</param>
sealed class PodWatcher(ApiClient client, string start, MessageHandler handler)
{
    readonly byte[] buffer = new byte[64 << 10];
    readonly TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    string version = start;

    /// <summary>Completes when the API server has accepted the first watch.</summary>
    public Task Opened => opened.Task;

    public int Resumptions { get; private set; }

    /// <summary>Watches until the token is canceled.</summary>
    /// <exception cref="IOException">The API server sent an error.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        for (; ; Resumptions++)
        {
            await using var watch = await client.WatchAsync("pods", version, stop);
            opened.TrySetResult();
            var prefix = buffer.AsMemory(0, sizeof(int));
            while (await watch.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false, stop) > 0)
            {
                var length = BinaryPrimitives.ReadInt32BigEndian(buffer);
                await watch.ReadExactlyAsync(buffer.AsMemory(0, length), stop);
                Handle(buffer.AsSpan(0, length));
            }
        }
    }

    /// <summary>Handles a WatchEvent, which has its type in field 1 and its wrapped object in field 2.</summary>
    void Handle(ReadOnlySpan<byte> change)
    {
        var pod = ApiClient.Unwrap(ContentOf(ContentOf(change, 2), 1));
        if (ContentOf(change, 1).SequenceEqual("ERROR"u8))
            throw new IOException($"A watch failed: {Encoding.UTF8.GetString(pod)}");
        version = Encoding.ASCII.GetString(ContentOf(ContentOf(pod, 1), 6)); // metadata.resourceVersion
        handler(pod);
    }
}
