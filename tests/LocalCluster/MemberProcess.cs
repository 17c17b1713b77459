using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace LocalCluster;

/// <summary>
/// Runs one member as a separate process that can be killed, paused, stopped and restarted with the same data directory
/// and ports. Its output is written to a log file next to the data directory and included in failure messages.
/// </summary>
public sealed partial class MemberProcess : IAsyncDisposable
{
    readonly IReadOnlyList<string> arguments;
    readonly ClusterCertificates? certificates;
    readonly Lock logGate = new();
    Process? process;
    GrpcChannel? channel;

    public MemberProcess(
        Product product,
        string name,
        string directory,
        int clientPort,
        int peerPort,
        IReadOnlyList<string> arguments,
        ClusterCertificates? certificates = null
    )
    {
        Product = product;
        Name = name;
        DirectoryPath = directory;
        ClientPort = clientPort;
        PeerPort = peerPort;
        this.arguments = arguments;
        this.certificates = certificates;
        Program = Binaries.Of(product);
        Directory.CreateDirectory(directory);
    }

    public Product Product { get; }
    public string Name { get; }

    /// <summary>The executable to run the next time the member starts.</summary>
    public string Program { get; set; }

    /// <summary>The directory that contains <c>data</c> (the data directory) and <c>log</c>.</summary>
    public string DirectoryPath { get; }
    public int ClientPort { get; }
    public int PeerPort { get; }
    public string ClientUrl => $"{Scheme}://127.0.0.1:{ClientPort}";
    public string PeerUrl => $"{Scheme}://127.0.0.1:{PeerPort}";
    public string Endpoint => $"127.0.0.1:{ClientPort}";
    public string DataDirectory => Path.Combine(DirectoryPath, "data");
    public string LogFile => Path.Combine(DirectoryPath, "log");
    public bool IsRunning => process is { HasExited: false };
    public int ProcessId => process?.Id ?? throw new InvalidOperationException($"{Name} was never started.");
    public int ExitCode => process!.ExitCode;

    /// <summary>A gRPC channel that connects only to this member. The channel remains usable across restarts.</summary>
    public GrpcChannel Channel => channel ??= NewChannel();

    /// <summary>Opens another channel to this member. The caller must dispose it.</summary>
    public GrpcChannel NewChannel() =>
        GrpcChannel.ForAddress(
            ClientUrl,
            new GrpcChannelOptions
            {
                MaxReceiveMessageSize = null,
                MaxSendMessageSize = null,
                HttpHandler = NewHandler(),
                DisposeHttpClient = true,
            }
        );

    string Scheme => certificates is null ? "http" : "https";

    /// <summary>Creates an HTTP handler with the client certificate, if any. The caller must dispose it.</summary>
    public SocketsHttpHandler NewHandler()
    {
        var handler = new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = TimeSpan.FromSeconds(3),
        };
        if (certificates is not null)
            handler.SslOptions = certificates.ForClients();
        return handler;
    }

    /// <summary>Starts the process.</summary>
    /// <param name="extraFlags">Additional flags for this start only.</param>
    public void Start(params IReadOnlyList<string> extraFlags)
    {
        var start = new ProcessStartInfo(Program, [.. arguments, .. extraFlags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var started = new Process { StartInfo = start };
        started.OutputDataReceived += (_, line) => AppendLog(line.Data);
        started.ErrorDataReceived += (_, line) => AppendLog(line.Data);
        started.Start();
        started.BeginOutputReadLine();
        started.BeginErrorReadLine();
        process = started;
        ChildProcessCleanup.Register(started);
    }

    /// <summary>
    /// Waits until a linearizable read through this member succeeds, which means that the member is up and its cluster
    /// has a leader.
    /// </summary>
    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken, TimeSpan? within = null)
    {
        var deadline =
            Stopwatch.GetTimestamp() + (long)((within ?? TimeSpan.FromMinutes(3)).TotalSeconds * Stopwatch.Frequency);
        var kv = new KV.KVClient(Channel);
        while (true)
        {
            try
            {
                await kv.RangeAsync(
                    new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("ready?") },
                    deadline: DateTime.UtcNow.AddSeconds(3),
                    cancellationToken: cancellationToken
                );
                return;
            }
            catch (RpcException e) when (e.Status.Detail == "etcdserver: user name is empty")
            {
                // The member is serving, but rejects this request because authentication is enabled.
                return;
            }
            catch (RpcException e) when (!cancellationToken.IsCancellationRequested)
            {
                if (!IsRunning)
                    throw new InvalidOperationException(
                        $"{Product} member {Name} exited with code {ExitCode} before it became ready:\n{LogTail()}"
                    );
                if (Stopwatch.GetTimestamp() > deadline)
                    throw new TimeoutException(
                        $"{Product} member {Name} did not become ready: {e.Status}\n{LogTail()}"
                    );
            }
            await Task.Delay(50, cancellationToken);
        }
    }

    /// <summary>Waits until the process accepts connections on the client port or has exited.</summary>
    public async Task WaitUntilListeningAsync(CancellationToken cancellationToken)
    {
        for (; IsRunning; await Task.Delay(10, cancellationToken))
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(IPAddress.Loopback, ClientPort, cancellationToken);
                return;
            }
            catch (SocketException)
            {
                // The process is still starting.
            }
        }
    }

    public Task<StatusResponse> StatusAsync(CancellationToken cancellationToken = default) =>
        new Maintenance.MaintenanceClient(Channel)
            .StatusAsync(
                new StatusRequest(),
                deadline: DateTime.UtcNow.AddSeconds(5),
                cancellationToken: cancellationToken
            )
            .ResponseAsync;

    /// <summary>
    /// Kills the process with SIGKILL. Data that it wrote but did not sync remains in the kernel's page cache.
    /// </summary>
    public void Kill()
    {
        if (process is { HasExited: false })
        {
            process.Kill();
            process.WaitForExit();
        }
    }

    /// <summary>Sends SIGTERM, waits for the process to exit, and returns its exit code.</summary>
    public async Task<int> StopAsync(TimeSpan? within = null)
    {
        Signal(SigTerm);
        await WaitForExitAsync(within ?? TimeSpan.FromSeconds(20));
        return ExitCode;
    }

    public async Task WaitForExitAsync(TimeSpan within)
    {
        using var deadline = new CancellationTokenSource(within);
        try
        {
            await process!.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException(
                $"{Product} member {Name} did not exit within {within.TotalSeconds} s:\n{LogTail()}"
            );
        }
    }

    public void Pause() => Signal(SigStop);

    public void Resume() => Signal(SigCont);

    /// <summary>Returns the user and system CPU time since the process started.</summary>
    public TimeSpan Cpu()
    {
        var stat = File.ReadAllText($"/proc/{ProcessId}/stat");
        // The second field of the stat file is the program name in parentheses, which may contain spaces. The utime and
        // stime values are fields 14 and 15.
        var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        var ticks =
            long.Parse(fields[11], CultureInfo.InvariantCulture) + long.Parse(fields[12], CultureInfo.InvariantCulture);
        const int TicksPerSecond = 100;
        return TimeSpan.FromSeconds((double)ticks / TicksPerSecond);
    }

    /// <summary>Returns the current resident set size (VmRSS) in bytes.</summary>
    public long ResidentBytes() => StatusBytes("VmRSS:");

    /// <summary>Returns the part of the resident set that is not backed by a file (RssAnon), in bytes.</summary>
    public long AnonymousBytes() => StatusBytes("RssAnon:");

    /// <summary>Returns the peak resident set size (VmHWM) in bytes.</summary>
    public long PeakResidentBytes() => StatusBytes("VmHWM:");

    long StatusBytes(string field)
    {
        var line = File.ReadLines($"/proc/{ProcessId}/status")
            .First(l => l.StartsWith(field, StringComparison.Ordinal));
        return long.Parse(
                line.Split(':')[1].Replace("kB", "", StringComparison.Ordinal).Trim(),
                CultureInfo.InvariantCulture
            ) * 1024;
    }

    public string Log()
    {
        lock (logGate)
            return File.Exists(LogFile) ? File.ReadAllText(LogFile) : "";
    }

    public string LogTail(int lines = 30) => string.Join('\n', Log().Split('\n').TakeLast(lines));

    public ValueTask DisposeAsync()
    {
        channel?.Dispose();
        if (process is not null)
        {
            Kill();
            process.Dispose();
        }
        return ValueTask.CompletedTask;
    }

    void AppendLog(string? line)
    {
        if (line is null)
            return;
        lock (logGate)
        {
            if (Directory.Exists(DirectoryPath))
                File.AppendAllText(LogFile, line + "\n", Encoding.UTF8);
        }
    }

    const int SigTerm = 15;
    const int SigCont = 18;
    const int SigStop = 19;

    void Signal(int signal)
    {
        if (IsRunning && kill(ProcessId, signal) != 0)
            throw new InvalidOperationException(
                $"kill -{signal} {ProcessId} failed: errno {Marshal.GetLastPInvokeError()}"
            );
    }

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int kill(int pid, int signal);
}
