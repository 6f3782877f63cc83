# Replaces Apache Kafka by Muir, one node after the other, in the order of the inventory: list the controllers last.
#   ansible-playbook -i INVENTORY replace-nodes.yaml -e program=muir -e muir_package=./muir.deb
#   ansible-playbook -i INVENTORY replace-nodes.yaml -e program=kafka
# It stops at the first failure, and can be run again.  The inventory or -e sets these variables:
#   kafka_bootstrap         HOST:PORT,... of several brokers
#   kafka_command_config    a file on the nodes with an operator's client settings, if the cluster asks for a login
#   kafka_opts              the KAFKA_OPTS of the unit, if they name a JAAS file or a krb5.conf
#   kafka_unit, kafka_user, kafka_settings      unless they are kafka, kafka and /etc/kafka/server.properties
- name: Replace the program of each node
  hosts: kafka
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  vars:
    unit: "{{ kafka_unit | default('kafka') }}"
    settings: "{{ kafka_settings | default('/etc/kafka/server.properties') }}"
    drop_in: "/etc/systemd/system/{{ unit }}.service.d/zz-muir.conf"
    login: "{{ ['--command-config', kafka_command_config] if kafka_command_config is defined else [] }}"
    wait: "{{ ['muir', 'cluster', 'wait', '--bootstrap-server', kafka_bootstrap] + login }}"
  tasks:
    - name: Check the arguments
      ansible.builtin.assert:
        that:
          - program in ['muir', 'kafka']
          - kafka_bootstrap is defined
        quiet: true

    - name: Install Muir without its own service
      when: muir_package is defined
      block:
        - name: Mask the service of the package
          ansible.builtin.file: {path: /etc/systemd/system/muir.service, src: /dev/null, state: link, follow: false}
        - name: Copy the package
          ansible.builtin.copy: {src: "{{ muir_package }}", dest: /var/cache/muir.deb, mode: "0644"}
        - name: Install the package
          ansible.builtin.apt: {deb: /var/cache/muir.deb}

    - name: Find out which program the unit runs
      ansible.builtin.stat: {path: "{{ drop_in }}"}
      register: found

    - name: Change the program
      when: found.stat.exists != (program == 'muir')
      block:
        - name: Check that Muir will start
          when: program == 'muir'
          ansible.builtin.command:
            argv: [runuser, -u, "{{ kafka_user | default('kafka') }}", --, muir, migrate, check, "{{ settings }}"]
          environment: {KAFKA_OPTS: "{{ kafka_opts | default('') }}"}
          changed_when: false
        - name: Read the state of the unit
          ansible.builtin.systemd: {name: "{{ unit }}"}
          register: before
        - name: Wait until this node may stop
          when: before.status.ActiveState == 'active'
          ansible.builtin.command: {argv: "{{ wait }}"}
          changed_when: false
        - name: Stop the node
          ansible.builtin.systemd: {name: "{{ unit }}", state: stopped}
        - name: Create the folder of the drop-in
          ansible.builtin.file: {path: "{{ drop_in | dirname }}", state: directory, mode: "0755"}
        - name: Let the unit run Muir
          when: program == 'muir'
          ansible.builtin.copy:
            dest: "{{ drop_in }}"
            mode: "0644"
            content: |
              [Service]
              Type=notify
              ExecStart=
              ExecStart=/usr/bin/muir broker "{{ settings }}"
              ExecStop=
              PIDFile=
              TimeoutStartSec=infinity
              TimeoutStopSec=300
        - name: Let the unit run Apache Kafka
          when: program == 'kafka'
          ansible.builtin.file: {path: "{{ drop_in }}", state: absent}

    - name: Start the node
      ansible.builtin.systemd: {name: "{{ unit }}", state: started, daemon_reload: true}

    - name: Wait until it is in sync and leads
      ansible.builtin.command: {argv: "{{ wait + ['--elect-leaders'] }}"}
      changed_when: false
