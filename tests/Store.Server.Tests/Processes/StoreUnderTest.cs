using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using LocalCluster;

namespace Store.Server.Tests;

/// <summary>Runs a real <c>store</c> process with its own data directory.</summary>
sealed partial class StoreUnderTest : IAsyncDisposable
{
    const int SigTerm = 15;
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    readonly StringBuilder log = new();
    readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Process process;

    StoreUnderTest(
        string directory,
        int clientPort,
        int peerPort,
        string[] flags,
        params ReadOnlySpan<(string Name, string Value)> environment
    )
    {
        DirectoryPath = directory;
        ClientPort = clientPort;
        var useTls = flags.Any(flag =>
            flag.StartsWith("--cert-file", StringComparison.Ordinal) || flag == "--auto-tls"
        );
        Url = $"{(useTls ? "https" : "http")}://127.0.0.1:{clientPort}";
        process = new()
        {
            StartInfo = new(
                Executable,
                [
                    "--name=one",
                    $"--data-dir={directory}",
                    $"--listen-client-urls={Url}",
                    $"--advertise-client-urls={Url}",
                    $"--listen-peer-urls=http://127.0.0.1:{peerPort}",
                    $"--initial-advertise-peer-urls=http://127.0.0.1:{peerPort}",
                    .. flags,
                ]
            )
            {
                RedirectStandardError = true,
            },
        };
        foreach (var (name, value) in environment)
            process.StartInfo.Environment[name] = value;
        process.ErrorDataReceived += (_, line) => OnLogLine(line.Data);
        process.Start();
        process.BeginErrorReadLine();
    }

    public static string Executable => Binaries.Store;

    public int ProcessId => process.Id;

    public string DirectoryPath { get; }

    public int ClientPort { get; }

    /// <summary>The client URL. The scheme is https if the flags configure a certificate.</summary>
    public string Url { get; }

    public string Output
    {
        get
        {
            lock (log)
                return log.ToString();
        }
    }

    public static Task<StoreUnderTest> StartAsync(CancellationToken cancellationToken, params string[] flags) =>
        StartAsync(("STORE_TEST", ""), cancellationToken, flags);

    /// <summary>Starts a member with an additional environment variable.</summary>
    public static Task<StoreUnderTest> StartAsync(
        (string Name, string Value) variable,
        CancellationToken cancellationToken,
        params string[] flags
    ) => StartAsync([variable], cancellationToken, flags);

    public static async Task<StoreUnderTest> StartAsync(
        (string Name, string Value)[] environment,
        CancellationToken cancellationToken,
        params string[] flags
    )
    {
        var store = new StoreUnderTest(
            Directory.CreateTempSubdirectory("store-test-").FullName,
            Ports.Allocate(),
            Ports.Allocate(),
            flags,
            environment
        );
        await Task.WhenAny(store.ready.Task, store.process.WaitForExitAsync(cancellationToken))
            .WaitAsync(StartTimeout, cancellationToken);
        return store.ready.Task.IsCompleted
            ? store
            : throw new InvalidOperationException("the store did not start:\n" + store.Output);
    }

    /// <summary>Sends SIGTERM, waits for the process to exit and returns its exit code.</summary>
    public async Task<int> StopAsync(CancellationToken cancellationToken)
    {
        _ = Kill(process.Id, SigTerm);
        await process.WaitForExitAsync(cancellationToken);
        return process.ExitCode;
    }

    /// <summary>Runs an executable and waits for it to exit.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(
        string file,
        string[] arguments,
        string? input,
        CancellationToken cancellationToken,
        params (string, string)[] environment
    )
    {
        using var process = new Process
        {
            StartInfo = new(file, arguments)
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
                RedirectStandardInput = true,
            },
        };
        foreach (var (name, value) in environment)
            process.StartInfo.Environment[name] = value;
        process.Start();
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync(cancellationToken);
        var error = process.StandardError.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        return (process.ExitCode, await output, await error);
    }

    /// <summary>Runs a store command on a pseudoterminal. The returned output includes standard error.</summary>
    public static Task<(int ExitCode, string Output, string Error)> OnTerminalAsync(
        string command,
        string input,
        CancellationToken cancellationToken,
        params (string, string)[] environment
    ) =>
        RunAsync(
            "script",
            ["--quiet", "--return", "--command", $"{Executable} {command}", "/dev/null"],
            input,
            cancellationToken,
            [("TERM", "xterm"), .. environment]
        );

    void OnLogLine(string? line)
    {
        if (line is null)
            return;
        lock (log)
            log.AppendLine(CultureInfo.InvariantCulture, $"{line}");
        if (line.Contains("ready to serve client requests", StringComparison.Ordinal))
            ready.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
            process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        Directory.Delete(DirectoryPath, recursive: true);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}
