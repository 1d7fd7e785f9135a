name: Bug report
description: Something fails, or behaves differently from Ceph's own client
body:
  - type: textarea
    attributes:
      label: What happened
      description: The command or program, its output, and what you expected. Report vulnerabilities as SECURITY.md says.
    validations:
      required: true
  - type: textarea
    attributes:
      label: Output of doctor
      description: Run `npx cephwire doctor` with the same configuration. It prints no key, but it does print addresses.
      render: text
  - type: textarea
    attributes:
      label: Debug log
      description: Run it again with `NODE_DEBUG=cephwire`, and paste its stderr. The log has no keys or data, but it has addresses and the names of pools, objects and files.
      render: text
  - type: input
    attributes:
      label: Versions
      description: Of the Cephwire packages, of Node and of Ceph.
    validations:
      required: true
