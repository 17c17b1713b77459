using System.Collections.Immutable;
using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Node.Replication;
using Store.Rpc.Http;
using Store.Rpc.SlowLog;
using Store.Telemetry.Logging;

namespace Store.Debugging;

/// <summary>
/// What a member tells of itself while it runs, under etcd's paths: /debug/vars, and with --enable-pprof /debug/pprof/.
/// `store debug` reads the same over a socket in the
/// data directory.
/// </summary>
sealed class DebugPages(RunningRequests running, INode loop)
{
    const string Folder = "/debug/pprof/";
    const string Requests = "/debug/requests";

    const string Variables = "/debug/vars";

    public ImmutableArray<HttpRoute> Routes =>
        [
            new(Variables, Endpoints.Variables, http =>
                PlainResponse.WriteAsync(
                    http,
                    StatusCodes.Status200OK,
                    PlainResponse.Json + "; charset=utf-8",
                    ExpvarWriter.Write(loop)
                )
            ),
            Page(Requests, RequestsNow),
            Page(Folder[..^1], () => Contents),
            Page(Folder, () => Contents),
            Page(Folder + "cmdline", () => string.Join('\0', RedactedArguments.All)),
            Page(Folder + "threads", ThreadList.Write),
            // Scripts request Go's name for it.
            Page(Folder + "goroutine", ThreadList.Write),
        ];

    static string Contents =>
        $"""
            {Requests}                         requests that are running now
            {Folder}threads                   threads, and what each waits for
            {Folder}cmdline                   the command line
            {Variables}                             memory, consensus

            """;

    /// <summary>A table, the oldest first.</summary>
    internal string RequestsNow()
    {
        var diskWait = loop.Timings.DiskWait;
        var requests = running.Now(request => RequestSteps.Now(request, loop.Timings));
        var text = new StringBuilder();
        var more = requests.Count == RunningRequests.ListedMax ? " or more" : "";
        text.Append($"Requests that are running: {requests.Count}{more}");
        text.Append(
            diskWait > TimeSpan.Zero
                ? "; a write to this member's log has been on its way to the disk for"
                    + $" {GoDuration.Format(diskWait)}\n"
                : "\n"
        );
        if (requests.Count > 0)
            text.Append("AGE           STEP                       BYTES  FROM                      METHOD AND KEY\n");
        foreach (var request in requests)
            text.Append(
                $"{GoDuration.Format(request.Age), -13} {request.Step, -24} {request.Bytes, 7}"
                    + $"  {request.From, -25} {request.Method} {request.Key}\n"
            );
        return text.ToString();
    }

    static HttpRoute Page(string path, Func<string> text) =>
        new(path, Endpoints.Profiles, http =>
            PlainResponse.WriteAsync(http, StatusCodes.Status200OK, PlainResponse.Text, text())
        );
}
