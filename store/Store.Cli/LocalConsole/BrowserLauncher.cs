using System.ComponentModel;
using System.Diagnostics;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Opens a link in the desktop's browser. Other local users can read the browser's command line, so the link is passed
/// in a private file that redirects to it.
/// </summary>
sealed class BrowserLauncher : IDisposable
{
    DirectoryInfo? directory;

    public void TryOpen(string link)
    {
        // Without a desktop, xdg-open would start a text browser.
        if (!IsSet("DISPLAY") && !IsSet("WAYLAND_DISPLAY"))
            return;
        try
        {
            directory = Directory.CreateTempSubdirectory("store-console-");
            var page = Path.Combine(directory.FullName, "console.html");
            File.WriteAllText(page, $"<!doctype html><meta http-equiv=\"refresh\" content=\"0;url={link}\">\n");
            Process.Start("xdg-open", [page]).Dispose();
        }
        catch (Exception exception) when (exception is Win32Exception or IOException or UnauthorizedAccessException)
        {
            // The user can still open the printed link.
        }
    }

    public void Dispose()
    {
        if (directory is { Exists: true })
            directory.Delete(recursive: true);
    }

    static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is { Length: > 0 };
}
