"""The systemd unit that runs the script /root/probe after Muir has started."""

UNIT = """\
[Unit]
After=muir.service
[Service]
Type=oneshot
ExecStart=/root/probe
StandardOutput=file:/root/found
StandardError=journal
[Install]
WantedBy=multi-user.target
"""
