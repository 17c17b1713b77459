using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Testing;

/// <summary>
/// Runs one member as a separate process that can be killed, paused, stopped and restarted with the same data directory
/// and ports. The output of all its runs is also written to a log file next to the data directory.
/// </summary>
public sealed partial class MemberProcess : IAsyncDisposable
{
    static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    readonly IReadOnlyList<string> arguments;
    readonly ClusterCertificates? certificates;
    readonly Lock logGate = new();
    readonly List<LoggedProcess> runs = [];
    readonly List<MemoryCgroup> cgroups = [];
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
        ClientUrl = $"{Scheme}://127.0.0.1:{clientPort}";
        Directory.CreateDirectory(directory);
    }

    public Product Product { get; }
    public string Name { get; }

    /// <summary>The executable to run the next time the member starts.</summary>
    public string Program { get; set; }

    /// <summary>The variables to add to the environment the next time the member starts.</summary>
    public Dictionary<string, string> Environment { get; } = [];

    /// <summary>
    /// The limit of the cgroup in which the member runs the next time it starts. In the shards that test memory, the
    /// default is the member's --memory-budget.
    /// </summary>
    public int? MemoryLimitMebibytes { get; set; }

    /// <summary>The cgroup in which the member last ran, if any.</summary>
    public MemoryCgroup? Cgroup => cgroups.LastOrDefault();

    /// <summary>The number of times that the kernel has killed the member for exceeding its memory limit.</summary>
    public long OomKills => cgroups.Sum(cgroup => cgroup.OomKills);

    /// <summary>The directory that contains <c>data</c> (the data directory) and <c>log</c>.</summary>
    public string DirectoryPath { get; }
    public int ClientPort { get; }
    public int PeerPort { get; }
    public string ClientUrl { get; private init; }
    public string PeerUrl => $"{Scheme}://127.0.0.1:{PeerPort}";
    public string Endpoint => $"127.0.0.1:{ClientPort}";
    public string DataDirectory => Path.Combine(DirectoryPath, "data");
    public string LogFile => Path.Combine(DirectoryPath, "log");
    public bool IsRunning => runs is [.., { IsRunning: true }];
    public int ProcessId => Process.Id;
    public int ExitCode => Process.ExitCode;

    bool OwnsDirectory { get; init; }

    LoggedProcess Process => runs.LastOrDefault() ?? throw new InvalidOperationException($"{Name} was never started.");

    /// <summary>A gRPC channel that connects only to this member. The channel remains usable across restarts.</summary>
    public GrpcChannel Channel => channel ??= NewChannel();

    /// <summary>
    /// Starts a store that is the only member of its cluster, and waits until it serves clients. Disposing it deletes
    /// its directory.
    /// </summary>
    /// <param name="flags">Additional flags. If they configure a certificate, the client URL uses https.</param>
    public static Task<MemberProcess> StartSingleAsync(params string[] flags) => StartSingleWithAsync([], flags);

    /// <summary>Starts the member as <see cref="StartSingleAsync"/> does, with additional variables.</summary>
    public static async Task<MemberProcess> StartSingleWithAsync(
        (string Name, string Value)[] environment,
        params string[] flags
    )
    {
        var member = CreateSingle(flags);
        foreach (var (name, value) in environment)
            member.Environment[name] = value;
        try
        {
            member.Start();
            await member.WaitForLogAsync("ready to serve client requests");
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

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
        string[] flags = [.. arguments, .. extraFlags];
        var limit = MemoryLimitMebibytes ?? (Selection.Current.EnforcesBudgets ? BudgetMebibytes(flags) : null);
        if (limit is { } mebibytes && Cgroup?.Mebibytes != mebibytes)
            cgroups.Add(new(mebibytes));
        var start = limit is null ? new ProcessStartInfo(Program, flags) : Cgroup!.Command(Program, flags);
        foreach (var (name, value) in Environment)
            start.Environment[name] = value;
        runs.Add(new($"{Product} member {Name}", start, AppendLog));
    }

    /// <summary>
    /// Waits until a linearizable read through this member succeeds, which means that the member is up and its cluster
    /// has a leader.
    /// </summary>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken, TimeSpan? within = null) =>
        Wait.UntilAsync(() => FindReadProblemAsync(cancellationToken), within ?? StartTimeout, $"{Name} is ready");

    /// <summary>Waits until the process accepts connections on the client port or has exited.</summary>
    public Task WaitUntilListeningAsync(CancellationToken cancellationToken) =>
        Wait.UntilAsync(
            async () => !IsRunning || await Ports.IsListeningAsync(ClientPort, cancellationToken),
            StartTimeout
        );

    /// <summary>Waits until the log contains the text.</summary>
    /// <param name="from">The number of characters at the start of the log to ignore.</param>
    /// <exception cref="InvalidOperationException">The member exited without logging the text.</exception>
    public Task WaitForLogAsync(string text, int from = 0, TimeSpan? within = null) =>
        Wait.UntilAsync(
            () =>
            {
                if (!IsRunning)
                    Kill(); // Waits for the rest of the output.
                return Log().IndexOf(text, from, StringComparison.Ordinal) >= 0 || (IsRunning ? false : throw Exited());
            },
            within,
            $"{Name} logs '{text}'"
        );

    public Task<StatusResponse> StatusAsync(CancellationToken cancellationToken = default) =>
        new Maintenance.MaintenanceClient(Channel)
            .StatusAsync(
                new StatusRequest(),
                deadline: DateTime.UtcNow.AddSeconds(5),
                cancellationToken: cancellationToken
            )
            .ResponseAsync;

    /// <summary>Scrapes the client port, and returns the value of one series.</summary>
    /// <param name="series">The name of the metric, including its labels if it has any.</param>
    /// <param name="token">The token of root, which a cluster with tenants requires.</param>
    public async Task<double> MetricAsync(string series, string? token = null)
    {
        using var http = new HttpClient(NewHandler());
        if (token is not null)
            http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        var lines = (await http.GetStringAsync(new Uri($"{ClientUrl}/metrics"))).Split('\n');
        var sample = lines.Single(line => line.StartsWith($"{series} ", StringComparison.Ordinal));
        return double.Parse(sample[series.Length..], CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the number of gRPC calls that have all the label values, such as a method and a code.</summary>
    /// <param name="stage">"started" or "handled".</param>
    public async Task<int> CountCallsAsync(string stage, params string[] labelValues)
    {
        using var http = new HttpClient(NewHandler());
        string[] parts = [$"grpc_server_{stage}_total{{", .. labelValues.Select(value => $"\"{value}\"")];
        return (await http.GetStringAsync(new Uri($"{ClientUrl}/metrics")))
            .Split('\n')
            .Where(line => parts.All(line.Contains))
            .Sum(line => int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    /// <inheritdoc cref="LoggedProcess.Kill"/>
    public void Kill() => runs.LastOrDefault()?.Kill();

    /// <summary>Sends SIGTERM, waits for the process to exit, and returns its exit code.</summary>
    public Task<int> StopAsync(TimeSpan? within = null)
    {
        Process.Terminate();
        return Process.WaitForExitAsync(within ?? TimeSpan.FromSeconds(20));
    }

    public Task WaitForExitAsync(TimeSpan within) => Process.WaitForExitAsync(within);

    public void Pause() => Process.Pause();

    public void Resume() => Process.Resume();

    /// <inheritdoc cref="LoggedProcess.CpuTime"/>
    public TimeSpan Cpu() => Process.CpuTime;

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

    public string Log() => string.Concat(runs.ToArray().Select(run => run.Log));

    public string LogTail(int lines = 30) => string.Join('\n', Log().Split('\n').TakeLast(lines));

    public ValueTask DisposeAsync()
    {
        channel?.Dispose();
        runs.ForEach(run => run.Dispose());
        cgroups.ForEach(cgroup => cgroup.Dispose());
        if (OwnsDirectory)
            Directory.Delete(DirectoryPath, recursive: true);
        return ValueTask.CompletedTask;
    }

    static int? BudgetMebibytes(string[] flags) =>
        flags.Select(flag => BudgetFlag().Match(flag)).LastOrDefault(match => match.Success) is { } budget
            ? int.Parse(budget.Groups["size"].Value, CultureInfo.InvariantCulture)
                * (budget.Groups["unit"].Value == "GiB" ? 1024 : 1)
            : null;

    [GeneratedRegex(@"^--memory-budget=(?<size>\d+)(?<unit>[MG]iB)$", RegexOptions.None, 10_000)]
    private static partial Regex BudgetFlag();

    static MemberProcess CreateSingle(string[] flags)
    {
        var directory = Directory.CreateTempSubdirectory("store-test-").FullName;
        var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
        var hasTls = flags.Any(flag =>
            flag.StartsWith("--cert-file", StringComparison.Ordinal) || flag == "--auto-tls"
        );
        var url = $"{(hasTls ? "https" : "http")}://127.0.0.1:{clientPort}";
        string[] arguments =
        [
            "--name=one",
            $"--data-dir={Path.Combine(directory, "data")}",
            $"--listen-client-urls={url}",
            $"--advertise-client-urls={url}",
            $"--listen-peer-urls=http://127.0.0.1:{peerPort}",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{peerPort}",
            .. flags,
        ];
        return new(Product.Store, "one", directory, clientPort, peerPort, arguments)
        {
            ClientUrl = url,
            OwnsDirectory = true,
        };
    }

    async Task<string?> FindReadProblemAsync(CancellationToken cancellationToken)
    {
        try
        {
            await new KV.KVClient(Channel).RangeAsync(
                new RangeRequest { Key = Google.Protobuf.ByteString.CopyFromUtf8("ready?") },
                deadline: DateTime.UtcNow.AddSeconds(3),
                cancellationToken: cancellationToken
            );
            return null;
        }
        catch (RpcException e) when (e.Status.Detail == "etcdserver: user name is empty")
        {
            // The member is serving, but rejects this request because authentication is enabled.
            return null;
        }
        catch (RpcException e) when (!cancellationToken.IsCancellationRequested)
        {
            return IsRunning ? $"{e.Status}\n{LogTail()}" : throw Exited();
        }
    }

    InvalidOperationException Exited() => new($"The member has stopped:\n{Process.Describe()}");

    void AppendLog(string line)
    {
        lock (logGate)
        {
            if (Directory.Exists(DirectoryPath))
                File.AppendAllText(LogFile, line + "\n");
        }
    }
}
