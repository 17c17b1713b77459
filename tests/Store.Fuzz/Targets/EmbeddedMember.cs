using System.Net.Sockets;
using System.Runtime.InteropServices;
using Store.Config;
using Store.Startup;

namespace Store.Fuzz;

/// <summary>Runs a complete member in this process, on Unix sockets, so that its coverage guides the fuzzer.</summary>
static class EmbeddedMember
{
    /// <summary>
    /// The allocation limit per input, in bytes. It is high because the member's pools and background work are
    /// attributed to whichever input is running.
    /// </summary>
    public const long MaxAllocatedBytes = 128 << 20;

    static readonly Lazy<Task<int>> Process = new(Start);
    static StreamReader log = null!;

    public static Socket Connect(bool isPeer)
    {
        _ = Process.Value;
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(Scratch.PathOf(isPeer ? "peer" : "client")));
        return socket;
    }

    /// <summary>Verifies that the member is still running and has not logged a stack trace.</summary>
    /// <exception cref="InvalidOperationException">The member logged a stack trace since the last call.</exception>
    public static void RequireHealthy()
    {
        // The log is written asynchronously. A line that arrives after this delay is attributed to the next input.
        Thread.Sleep(1);
        var lines = log.ReadToEnd();
        if (Process.Value.IsCompleted)
            Environment.FailFast($"the member stopped:\n{lines}");
        if (lines.Split('\n').FirstOrDefault(line => line.Contains("   at ", StringComparison.Ordinal)) is { } trace)
            throw new InvalidOperationException($"the member logged a stack trace: {trace}");
    }

    public static void Stop()
    {
        const int Terminate = 15;
        if (!Process.IsValueCreated)
            return;
        _ = Kill(Environment.ProcessId, Terminate);
        Process.Value.Wait();
    }

    static Task<int> Start()
    {
        var (client, peer) = ($"unix://{Scratch.PathOf("client")}", $"unix://{Scratch.PathOf("peer")}");
        var logFile = Scratch.Write("member.log", []);
        string[] flags =
        [
            $"--data-dir={Scratch.PathOf("data")}",
            $"--listen-client-urls={client}",
            $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}",
            $"--initial-advertise-peer-urls={peer}",
            $"--initial-cluster=default={peer}",
            $"--log-outputs={logFile}",
            "--unsafe-no-fsync",
            "--bcrypt-cost=4",
            "--quota-backend-bytes=16777216",
        ];
        var parsed = CommandLine.Parse(flags, _ => null);
        var options = (parsed as CommandLine.Serve ?? throw new InvalidOperationException(parsed.ToString())).Options;
        log = new(new FileStream(logFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        var process = Task.Run(() => StoreProcess.RunAsync(options));
        for (var text = ""; !text.Contains("ready to serve", StringComparison.Ordinal); text += log.ReadToEnd())
            if (process.Wait(TimeSpan.FromMilliseconds(20)))
                Environment.FailFast($"the member did not start:\n{text}");
        return process;
    }

    [DllImport("libc", EntryPoint = "kill")]
    static extern int Kill(int process, int signal);
}
