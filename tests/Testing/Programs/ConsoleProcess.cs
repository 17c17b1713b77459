using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;

namespace Testing;

/// <summary>A running <c>store console</c>, with a client that calls it as the page does.</summary>
public sealed class ConsoleProcess : IAsyncDisposable
{
    ConsoleProcess(Process process, Uri link) => (Process, Link, Http) = (process, link, new() { BaseAddress = link });

    public Process Process { get; }

    public Uri Link { get; }

    public HttpClient Http { get; }

    public string SessionRequest => $$"""{"token":"{{Link.Query.Split('=')[1]}}"}""";

    /// <summary>Starts the command without the desktop and the kubeconfig of the user who runs the tests.</summary>
    public static async Task<ConsoleProcess> StartAsync(string[] flags, params (string, string)[] environment)
    {
        var start = new ProcessStartInfo(Binaries.Store, ["console", .. flags])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        (string, string)[] isolation = [("DISPLAY", ""), ("WAYLAND_DISPLAY", ""), ("KUBECONFIG", "/nonexistent")];
        foreach (var (name, value) in isolation.Concat(environment))
            start.Environment[name] = value;
        var process = Process.Start(start)!;
        return await process.StandardOutput.ReadLineAsync() is { } link
            ? new(process, new(link))
            : throw new InvalidOperationException(await process.StandardError.ReadToEndAsync());
    }

    public async Task OpenSessionAsync() =>
        Http.DefaultRequestHeaders.Add(
            "Console-Session",
            (string)(await PostAsync("/local/session", SessionRequest)).Json["session"]!
        );

    public async Task<ConsoleResponse> PostAsync(string path, string body = "{}", params (string, string)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body) };
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        using var response = await Http.SendAsync(request);
        return new(response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> StopAsync()
    {
        using (var kill = Process.Start("sh", ["-c", $"kill {Process.Id}"]))
            await kill.WaitForExitAsync();
        await Process.WaitForExitAsync();
        return Process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        Process.Kill();
        await Process.WaitForExitAsync();
        Process.Dispose();
    }
}

public sealed record ConsoleResponse(HttpStatusCode Status, string Text)
{
    /// <summary>The response, or the last message of a stream.</summary>
    public JsonNode Json => JsonNode.Parse(Text.TrimEnd().Split('\n')[^1])!;
}
