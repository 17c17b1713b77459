using System.Collections.Immutable;
using System.Text;
using Microsoft.AspNetCore.Http;
using Store.Node.Loop;
using Store.Protocol;
using Store.Rpc.Http;
using Store.Rpc.SlowLog;

namespace Store.Debugging;

/// <summary>
/// Serves a running member's diagnostics at etcd's paths: /debug/vars and, with --enable-pprof, /debug/pprof/. <c>store
/// debug</c> reads the same pages over a socket in the data directory.
/// </summary>
sealed class DebugPages(RunningRequests running, INode loop)
{
    const string PprofPrefix = "/debug/pprof/";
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
            Page(Requests, FormatRequests),
            Page(PprofPrefix[..^1], () => Contents),
            Page(PprofPrefix, () => Contents),
            Page(PprofPrefix + "cmdline", () => string.Join('\0', RedactedArguments.All)),
            Page(PprofPrefix + "threads", ThreadList.Write),
            // Serve the thread list under the name "goroutine" as well, because existing etcd scripts request that
            // path.
            Page(PprofPrefix + "goroutine", ThreadList.Write),
        ];

    static string Contents =>
        $"""
            {Requests}                         in-flight requests
            {PprofPrefix}threads                   threads and what each is waiting for
            {PprofPrefix}cmdline                   the command line
            {Variables}                             memory and Raft statistics

            """;

    /// <summary>Returns a table of the in-flight requests, oldest first.</summary>
    internal string FormatRequests()
    {
        var diskWait = loop.Timings.DiskWait;
        var requests = running.GetSnapshot(request => RequestSteps.GetCurrentStep(request, loop.Timings));
        var text = new StringBuilder();
        var more = requests.Count == RunningRequests.MaxListedRequests ? " or more" : "";
        text.Append($"In-flight requests: {requests.Count}{more}");
        text.Append(
            diskWait > TimeSpan.Zero
                ? $"; a WAL write on this member has been waiting for the disk for {GoDuration.Format(diskWait)}\n"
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
