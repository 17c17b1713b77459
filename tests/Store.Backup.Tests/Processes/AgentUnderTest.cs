using System.Globalization;
using System.Text.Json;

namespace Store.Backup.Tests;

/// <summary>Runs a real <c>store agent</c> process for a member.</summary>
sealed class AgentUnderTest : IAsyncDisposable
{
    static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(60) };
    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    readonly LoggedProcess process;

    public AgentUnderTest(string endpoint, string location, string scratch, params IReadOnlyList<string> flags)
        : this(endpoint, location, scratch, [.. flags, .. BackupAgent.UnencryptedUnlessChosen(flags)], pod: null) { }

    /// <summary>Starts an agent without choosing its encryption.</summary>
    /// <param name="pod">The value of POD_NAME.</param>
    /// <param name="storageLimit">The container's ephemeral-storage limit, in bytes.</param>
    public AgentUnderTest(
        string endpoint,
        string location,
        string scratch,
        IReadOnlyList<string> flags,
        string? pod,
        string? storageLimit = null
    )
    {
        Url = $"http://127.0.0.1:{Ports.Allocate()}";
        process = new(
            $"the agent of {endpoint}",
            new(
                Binaries.Store,
                [
                    "agent",
                    $"--endpoints={endpoint}",
                    $"--location={location}",
                    $"--scratch-dir={scratch}",
                    $"--listen-metrics-urls={Url}",
                    "--incremental-interval=200ms",
                    "--verification-interval=0s",
                    .. flags,
                ]
            )
            {
                Environment = { ["POD_NAME"] = pod, ["EPHEMERAL_STORAGE_LIMIT"] = storageLimit },
            }
        );
    }

    /// <summary>The base URL of the agent's metrics and status endpoints.</summary>
    public string Url { get; }

    public string Log => process.Log;

    public bool IsRunning => process.IsRunning;

    public async Task<JsonElement> StatusAsync(CancellationToken cancellationToken) =>
        JsonElement.Parse(await Http.GetStringAsync(new Uri(Url + "/status"), cancellationToken));

    public Task<string> GetAsync(string path, CancellationToken cancellationToken) =>
        Http.GetStringAsync(new Uri(Url + path), cancellationToken);

    /// <summary>Returns the distinct scheduling policies of the agent's threads, such as TS or IDL.</summary>
    public async Task<IReadOnlyList<string>> GetSchedulingPoliciesAsync()
    {
        var threads = (
            await Shell.RunAsync(
                "ps",
                ["-L", "-o", "cls=", "-p", process.Id.ToString(CultureInfo.InvariantCulture)],
                null,
                TimeSpan.FromSeconds(10)
            )
        )
            .Succeeded()
            .Output;
        return
        [
            .. threads.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(thread => thread.Trim()).Distinct(),
        ];
    }

    /// <summary>Polls the agent's status until it satisfies <paramref name="condition"/>.</summary>
    /// <param name="beforePoll">An action to run before each poll.</param>
    public Task<JsonElement> WaitAsync(
        string description,
        Func<JsonElement, bool> condition,
        CancellationToken cancellationToken,
        Func<Task>? beforePoll = null
    ) =>
        Wait.ForAsync(
            async () =>
            {
                if (!process.IsRunning)
                    throw new InvalidOperationException($"The agent has stopped:\n{process.Describe()}");
                if (beforePoll is not null)
                    await beforePoll();
                return await StatusAsync(cancellationToken);
            },
            condition,
            WaitTimeout,
            description,
            isTransient: failure => failure is HttpRequestException or TaskCanceledException
        );

    /// <summary>Sends a signal to the agent.</summary>
    /// <param name="name">The signal name in the form that <c>kill</c> accepts.</param>
    public async Task SignalAsync(string name) =>
        (
            await Shell.RunAsync(
                "kill",
                [$"-{name}", process.Id.ToString(CultureInfo.InvariantCulture)],
                null,
                TimeSpan.FromSeconds(10)
            )
        ).Succeeded();

    /// <summary>Sends a POST request and returns the HTTP status code.</summary>
    public async Task<int> PostAsync(string path, string? authorization, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(Url + path));
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await Http.SendAsync(request, cancellationToken);
        return (int)response.StatusCode;
    }

    public Task WaitForRevisionAsync(long revision, CancellationToken cancellationToken) =>
        WaitAsync(
            $"revision {revision} is recoverable",
            status => status.GetProperty("recoverableRevision").GetInt64() >= revision,
            cancellationToken
        );

    public void Kill() => process.Kill();

    public ValueTask DisposeAsync()
    {
        process.Dispose();
        return ValueTask.CompletedTask;
    }
}
