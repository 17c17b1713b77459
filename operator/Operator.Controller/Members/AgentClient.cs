using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Controller.Members;

/// <summary>
/// Queries the status of backup agents, and requests backups from them. An agent that does not respond is treated as
/// absent.
/// </summary>
/// <param name="dial">Creates the connection to a pod.</param>
sealed class AgentClient(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The maximum size of a response. It allows for more than a thousand holds at each of two locations.
    /// </summary>
    const int MaxResponseBytes = 1 << 20;

    /// <summary>
    /// Returns the reports of the agents in all running pods, regardless of the health of their members.
    /// </summary>
    public async Task<IReadOnlyDictionary<MemberName, AgentReport>> GetReportsAsync(
        ObjectKey cluster,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    )
    {
        var responses = await Task.WhenAll(
            from member in pods.Select(pod => AgentContainer.MemberOf(cluster.Name, pod))
                .OfType<MemberName>()
                .Distinct()
            let pod = AgentContainer.PodOf(member, pods)
            where pod?.Status is { Phase: "Running", PodIP.Length: > 0 }
            select QueryAsync(member, pod!)
        );
        return responses.Where(one => one.Report is not null).ToDictionary(one => one.Member, one => one.Report!);

        async Task<(MemberName Member, AgentReport? Report)> QueryAsync(MemberName member, V1Pod pod)
        {
            var response = await StatusAsync(pod.Status.PodIP, cancellation);
            if (response is not { HasPlausibleTimes: true } || response.Bounded() is not { } report)
                return (member, null);
            var second =
                AgentContainer.SecondLocationOf(pod) is { } location && report.Second is not null
                    ? report.Second with
                    {
                        Location = location,
                    }
                    : null;
            return (
                member,
                report with
                {
                    Location = report.Location is null ? null : AgentContainer.LocationOf(pod),
                    Second = second,
                }
            );
        }
    }

    /// <summary>Requests a full backup that is newer than <paramref name="after"/>.</summary>
    /// <param name="agent">The agent's control endpoint.</param>
    /// <param name="after">The ID of the latest full backup, or an empty string if none exists.</param>
    /// <param name="verify">The ID of the new backup, once it exists and awaits a restore verification.</param>
    /// <param name="keep">The name of the hold for the new backup. Agents of version 0.1.0 ignore it.</param>
    /// <param name="password">
    /// The agent's password, if authentication is enabled. Only an HMAC that is derived from it is sent.
    /// </param>
    public async Task<ReconcileError?> RequestFullBackupAsync(
        MemberEndpoint agent,
        MemberName member,
        string after,
        string? verify,
        string? keep,
        string? password,
        CancellationToken cancellation
    )
    {
        var query = $"after={after}{Parameter("verify", verify)}{Parameter("keep", keep)}";
        using var request = Post(agent, $"/full?{query}", password, $"full after {after}");
        if (password is not null && keep is not null)
            request.Headers.Add("X-Keep-Signature", Sign(password, $"keep {keep}"));
        return await SendAsync(
            agent,
            async (client, deadline) =>
            {
                using var response = await client.SendAsync(
                    request,
                    HttpCompletionOption.ResponseHeadersRead,
                    deadline
                );
                return response.IsSuccessStatusCode ? null : new AgentError(member, response.StatusCode);
            },
            cancellation
        );
    }

    /// <summary>Requests the release of a hold, and returns whether the agent accepted the request.</summary>
    public async Task<bool> ReleaseAsync(
        MemberEndpoint agent,
        string hold,
        string? password,
        CancellationToken cancellation
    )
    {
        using var request = Post(agent, $"/release?keep={Uri.EscapeDataString(hold)}", password, $"release {hold}");
        using var response = await SendAsync<HttpResponseMessage>(
            agent,
            async (client, deadline) =>
                await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline),
            cancellation
        );
        return response is { IsSuccessStatusCode: true };
    }

    static string Parameter(string name, string? value) =>
        value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    static HttpRequestMessage Post(MemberEndpoint agent, string path, string? password, string signed)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"{agent.Url}{path}"));
        if (password is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("HMAC", Sign(password, signed));
        return request;
    }

    Task<AgentReport?> StatusAsync(string ip, CancellationToken cancellation)
    {
        var agent = new MemberEndpoint(ip, Ports.Agent, ip, Tls: null);
        return SendAsync(
            agent,
            async (client, deadline) =>
                JsonSerializer.Deserialize(
                    await client.GetStringAsync(new Uri($"{agent.Url}/status"), deadline),
                    AgentJson.Default.AgentReport
                ),
            cancellation
        );
    }

    /// <summary>
    /// Sends a request on a new connection. Connections are not reused, because reconciles are seconds apart and pods
    /// are replaced.
    /// </summary>
    async Task<T?> SendAsync<T>(
        MemberEndpoint agent,
        Func<HttpClient, CancellationToken, Task<T?>> send,
        CancellationToken cancellation
    )
        where T : class
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(RequestTimeout);
        try
        {
            using var client = new HttpClient(dial(agent, shown: null))
            {
                MaxResponseContentBufferSize = MaxResponseBytes,
            };
            return await send(client, deadline.Token);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    static string Sign(string password, string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes(text)));
}

/// <summary>
/// The error for a request that an agent rejected. The response body is untrusted, so it is never included in the
/// message.
/// </summary>
sealed record AgentError(MemberName Member, HttpStatusCode Status)
    : ReconcileError($"the backup agent of {Member} rejected the backup request: {(int)Status} ({Explain(Status)})")
{
    static string Explain(HttpStatusCode status) =>
        status switch
        {
            HttpStatusCode.Unauthorized => "the operator did not authenticate with the agent's password",
            HttpStatusCode.ServiceUnavailable => "the agent cannot read its password",
            _ => "see the agent's log for details",
        };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AgentReport))]
sealed partial class AgentJson : JsonSerializerContext;
