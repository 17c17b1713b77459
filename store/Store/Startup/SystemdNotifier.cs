using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using Store.Telemetry.Logging;

namespace Store.Startup;

/// <summary>
/// Reports readiness to systemd. etcd's unit files use Type=notify and time out without this notification.
/// </summary>
static class SystemdNotifier
{
    public static void NotifyReady(ILogger logger)
    {
        if (Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not { Length: > 1 } name)
            return;
        StartupLog.Notifying(logger);
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            // A service manager that does not read its socket must not block the member.
            socket.SendTimeout = (int)QueuedOutput.FlushTimeout.TotalMilliseconds;
            // A leading '@' represents the null byte that starts an abstract socket name.
            socket.Connect(new UnixDomainSocketEndPoint(name[0] == '@' ? '\0' + name[1..] : name));
            socket.Send(Encoding.ASCII.GetBytes("READY=1"));
            StartupLog.Notified(logger);
        }
        catch (SocketException exception)
        {
            StartupLog.NotifyFailed(logger, exception.Message);
        }
    }
}
